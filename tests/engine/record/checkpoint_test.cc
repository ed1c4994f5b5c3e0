#include "engine/record/checkpoint.h"

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "engine/base/random.h"
#include "engine/record/fingerprint.h"
#include "engine/record/steps.h"
#include "engine/record/values.h"
#include "gtest/gtest.h"
#include "sim/run/runner.h"
#include "sim/world/trace.h"
#include "sim/world/world.h"

namespace cachalot::sim {
namespace {

uint64_t TraceOf(const Actions& actions) {
  TraceHash hash;
  hash.Add(actions);
  return hash.value();
}

// Each process has a twin, which is made anew from a checkpoint now and then,
// and gets each event from its record. It must do what the process does.
class Twins : public Watcher {
 public:
  void Stopping(const World&, HostId host) override { twins_.erase(host); }

  void Stepped(const World& world, HostId host, const Event& event,
               const Actions& actions) override {
    if (testing::Test::HasFailure()) return;
    const Node& node = *world.node(host);
    if (twins_.contains(host))
      Follow(twins_.at(host), node.now(), event, actions);
    if (random_.Below(200) != 0) return;
    if (twins_.contains(host)) {
      EXPECT_EQ(FingerprintOf(twins_.at(host)), FingerprintOf(node));
    }
    absl::StatusOr<Node> twin =
        DecodeCheckpoint(EncodeCheckpoint(node), nullptr);
    ASSERT_TRUE(twin.ok()) << twin.status();
    twin->CheckInvariants();
    if (twin->table().lock_count() > 0) ++with_locks_;
    twins_.insert_or_assign(host, *std::move(twin));
  }

  int with_locks() const { return with_locks_; }

 private:
  static void Follow(Node& twin, const Now& now, const Event& event,
                     const Actions& actions) {
    std::string bytes;
    AppendEvent(now, event, bytes);
    AppendResult(HashActions(actions), bytes);
    ByteReader reader(bytes);
    const StepRecord step = ReadStep(reader).value();
    const Actions again = twin.Step(step.now, std::get<Event>(step.input));
    EXPECT_EQ(TraceOf(again), TraceOf(actions));
    EXPECT_EQ(HashActions(again), step.actions);
  }

  Random random_{1};
  std::map<HostId, Node> twins_;
  int with_locks_ = 0;
};

TEST(CheckpointTest, ATwinTakesTheSameSteps) {
  int with_locks = 0;
  for (uint64_t seed = 1; seed <= 30 && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    Twins twins;
    RunSeed(seed, {.watchers = {&twins}});
    with_locks += twins.with_locks();
  }
  EXPECT_GT(with_locks, 100);
}

TEST(CheckpointTest, DamageIsFound) {
  const std::string whole = EncodeCheckpoint(
      Node::Create({.address = HostAddress(HostId(1)), .bootstrap = true},
                   Now())
          .value());
  for (size_t i = 0; i < whole.size(); ++i) {
    std::string flipped = whole;
    flipped[i] ^= 1;
    EXPECT_FALSE(DecodeCheckpoint(flipped, nullptr).ok()) << i;
    EXPECT_FALSE(DecodeCheckpoint(whole.substr(0, i), nullptr).ok()) << i;
  }
}

// Whether a pair counts as trivially copyable depends on the compiler.
TEST(ValuesTest, AnEntryWithoutPaddingIsWrittenFieldByField) {
  using Map = std::map<uint64_t, absl::string_view>;
  const Map written = {{1, "one"}};
  std::string bytes;
  StringSink sink{bytes};
  ValueWriter write(sink);
  write(written);
  ByteReader reader(bytes);
  EXPECT_EQ(ValueReader(reader).Take<Map>(), written);
  EXPECT_TRUE(reader.IsDone());
}

// Each byte costs the compressor time, and a pair takes six such steps.
TEST(StepsTest, TheStepsOfAnAcquireStayWithinTheirBudget) {
  const Now now = {SlowInstant::FromNanoseconds(int64_t{1} << 50),
                   FastInstant::FromNanoseconds(int64_t{1} << 50)};
  const RequestId id(1'000'000);
  const AcquireRequest lock = {.key = "service/shard-1",
                               .ttl = absl::Seconds(30)};
  std::string bytes;
  AppendAgentEvent(
      now,
      RequestReceived{ConnectionId(1),
                      EmbeddedAcquire(id, AcquireRequest(lock), {})},
      bytes);
  AppendEvent(now, RequestSubmitted{id, lock}, bytes);
  AppendAgentEvent(now,
                   AnswerRequest{id,
                                 {.token = FencingToken(uint64_t{1} << 60),
                                  .lease_end = now.fast}},
                   bytes);
  EXPECT_LE(bytes.size(), 280);
}

TEST(StepsTest, DurationsAreExact) {
  for (const absl::Duration wait :
       {absl::Seconds(10) / 3, -absl::Nanoseconds(1) / 4,
        absl::Hours(int64_t{1} << 40), absl::InfiniteDuration(),
        -absl::InfiniteDuration()}) {
    std::string bytes;
    AppendEvent(Now(), RequestSubmitted{.body = WatchRequest{.wait = wait}},
                bytes);
    ByteReader reader(bytes);
    const StepRecord step = ReadStep(reader).value();
    EXPECT_EQ(std::get<WatchRequest>(
                  std::get<RequestSubmitted>(std::get<Event>(step.input)).body)
                  .wait,
              wait);
    EXPECT_FALSE(step.actions.has_value());
  }
}

TEST(StepsTest, TheHashSeesKindsFieldsAndBytes) {
  const std::set<uint64_t> hashes = {
      HashActions({}), HashActions({SendFrame{.bytes = "a"}}),
      HashActions({SendFrame{.bytes = "b"}}),
      HashActions({AnswerFrame{.bytes = "a"}}),
      HashActions({SendFrame{HostAddress(HostId(1)), "a"}})};
  EXPECT_EQ(hashes.size(), 5u);
}

}  // namespace
}  // namespace cachalot::sim
