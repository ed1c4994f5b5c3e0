// Why the agent's replies have a writer of their own: the same grant through
// JsonWriter, and through a tree of nlohmann/json.

#include <string>

#include "benchmark/benchmark.h"
#include "tools/agent/json/json_writer.h"
#include "tools/base/json_text.h"

namespace cachalot::tools {
namespace {

constexpr char kGrantedKey[] = "reports/nightly";
constexpr char kGrantedToken[] = "1799180041297076749";
constexpr int kGrantedMs = 29970;

void BM_GrantWithWriter(benchmark::State& state) {
  for ([[maybe_unused]] auto step : state) {
    const std::string text = ToJsonText([](JsonWriter& body) {
      body.Add("outcome", "ok");
      body.AddText("key", kGrantedKey);
      body.Add("token", kGrantedToken);
      body.Add("valid_ms", kGrantedMs);
      body.Add("portable", true);
      body.AddArray("values", [&body] { body.Value(""); });
    });
    benchmark::DoNotOptimize(text.data());
  }
}
BENCHMARK(BM_GrantWithWriter);

void BM_GrantWithTree(benchmark::State& state) {
  for ([[maybe_unused]] auto step : state) {
    Json body = Json::object();
    body["outcome"] = "ok";
    body["key"] = kGrantedKey;
    body["token"] = kGrantedToken;
    body["valid_ms"] = kGrantedMs;
    body["portable"] = true;
    body["values"].push_back("");
    const std::string text = body.dump();
    benchmark::DoNotOptimize(text.data());
  }
}
BENCHMARK(BM_GrantWithTree);

}  // namespace
}  // namespace cachalot::tools
