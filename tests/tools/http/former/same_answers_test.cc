// For random input, the codec makes the same requests and sends the same bytes
// as the former one.

#include <string>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "engine/base/random.h"
#include "gtest/gtest.h"
#include "io/local/protocol.h"
#include "tests/tools/http/former/http_codec.h"
#include "tools/http/http_codec.h"
#include "tools/http/requests.h"

namespace cachalot::tools {
namespace {

class Generator {
 public:
  explicit Generator(uint64_t seed) : random_(seed) {}

  uint64_t Below(uint64_t count) { return random_.Below(count); }
  bool OneIn(uint64_t count) { return Below(count) == 0; }
  std::string Pick(absl::string_view choices) {
    const std::vector<absl::string_view> all = absl::StrSplit(choices, '|');
    return std::string(all[Below(all.size())]);
  }

  std::string AnyValue() {
    if (OneIn(20)) return '"' + std::string(Below(3000), 'a') + '"';
    if (OneIn(20)) {
      const size_t depth = Below(10);
      return std::string(depth, '[') + std::string(depth, ']');
    }
    if (OneIn(50))
      return "[" + absl::StrJoin(std::vector<int>(2030 + Below(20), 1), ",") +
             "]";
    if (OneIn(30)) {
      std::string object = "{";
      for (uint64_t i = 62 + Below(4); i > 0; --i)
        absl::StrAppend(&object, "\"", i, "\":0,");
      return object + R"("x":0})";
    }
    return Pick(
        R"(null|true|false|0|-0|-0.0|1|-1|7.0|1.5|1e1|1E+2|1e-999|1e-99999999999|1e999|2e308|01|1.|.5|-|NaN|4294967296|9223372036854775808|18446744073709551615|18446744073709551616|""|"0"|"7"|" 7"|"true"|"inf"|"1e1"|"1m 3s"|"\u0000"|"\ud83d\ude00"|"\ud83d"|"\ude00"|"\ud83d\u0041"|"\"\\\/\b\f\n\r\t"|"\x"|"\u202e\u00E4"|"%ff+%2"|"%41+"|[]|{}|[1,]|[null,"7",7,{}]|[{"key":"a"},1]|{"a":1,"\u0061":2}|)"
        "\"\xff\"|\"\xc3\xa4\"|\"\xc3\"|\"\xed\xa0\x80\"|\"\xc0\x80\"|\"\x7f\"|"
        "\"\t\"");
  }

  std::string ValueOf(const std::string& name) {
    const auto is = [&](const char* names) {
      return absl::StrContains(names, " " + name + " ");
    };
    if (OneIn(12)) return AnyValue();
    if (absl::EndsWith(name, "_base64"))
      return Pick(R"(null|null|"/w=="|"+w==")");
    if (is(" ttl wait delay ")) return Pick(R"(30|1.5|"30s"|"1500ms"|"2")");
    if (is(" token after_token ")) return Pick(R"("7"|8)");
    if (is(" permits takes limit skip number id ")) return "1";
    if (is(" release_on_disconnect background partial lost stays events "))
      return Pick("true|false");
    if (is(" holding attach detach ")) return R"(["4",5])";
    if (is(" also ")) return "[" + Object({"key", "mode"}) + "]";
    if (is(" locks "))
      return R"([{"key":"a","token":1},)" + Object({"key", "token", "ttl"}) +
             "]";
    if (is(" mode ")) return Pick(R"("exclusive"|"SHARED")");
    if (is(" cursor prefix ")) return R"("")";
    return OneIn(2) ? R"("0123456789abcdef")"
                    : absl::StrCat("\"", kAnchorPrefix, "abcdefgh b\"");
  }

  std::string Object(std::vector<std::string> names, bool is_query = false) {
    if (OneIn(20)) names.push_back(Pick("key|kye|ttl_base64|zzzzzz|"));
    std::vector<std::string> fields;
    for (const std::string& name : names) {
      if (OneIn(6)) continue;
      const std::string value = ValueOf(name);
      fields.push_back(is_query
                           ? name + "=" +
                                 absl::StrReplaceAll(absl::CEscape(value),
                                                     {{"\\\"", ""}, {" ", "+"}})
                           : '"' + name + Pick("\":|\" :\t") + value);
      std::swap(fields.back(), fields[Below(fields.size())]);
    }
    return is_query ? absl::StrJoin(fields, "&")
                    : "{" + absl::StrJoin(fields, ",") + "}";
  }

  std::string Damage(std::string text) {
    while (OneIn(6)) {
      const size_t at = Below(text.size() + 1);
      const size_t count = OneIn(8) ? text.size() : Below(2);
      text.replace(at, count,
                   OneIn(2) ? Pick("|{|}|[|]|,|:|\"|\\| |\r|\n|0")
                            : std::string(1, static_cast<char>(Below(256))));
    }
    return OneIn(30) ? "\xef\xbb\xbf" + text : text;
  }

  std::string Request() {
    const HttpRoute& route = HttpRoutes()[Below(HttpRoutes().size())];
    const Field empty;
    FieldReader reader(&empty, FieldReader::Source::kBody);
    LocalRequest ignored;
    route.read(reader, ignored);
    if (OneIn(2)) {
      std::string bytes =
          "GET /v1/stream HTTP/1.1\r\nHost: x\r\nUpgrade: "
          "cachalot-json\r\n\r\n";
      do {
        const std::string id = ValueOf("id");
        const bool withdraws = OneIn(10);
        bytes +=
            Damage(absl::StrCat(
                R"({"id":)", id, R"(,"route":")",
                withdraws ? "withdraw" : route.path.substr(4), R"(","body":)",
                withdraws ? Object({"id"}) : Object(reader.names()), "}")) +
            "\n";
      } while (OneIn(2));
      return bytes;
    }
    if (route.method == "GET")
      return absl::StrCat("GET ", route.path, "?", Object(reader.names(), true),
                          " HTTP/1.0\r\n\r\n");
    const std::string body = Damage(Object(reader.names()));
    return absl::StrCat(
        "POST ", route.path, " HTTP/1.1\r\nHost: x\r\n",
        Pick("||Connection: close\r\n|Idempotency-Key: 0123456789abcdef\r\n"),
        "Content-Length: ", body.size(), "\r\n\r\n", body);
  }

  std::string Text() {
    return Pick("||a|\xff|\"\\\n|\x7f|\xc3\xa4|\xe2\x80\x8b");
  }
  absl::Duration Time() {
    return absl::Microseconds(1700) * (static_cast<int>(Below(4)) - 1);
  }
  Outcome AnyOutcome() {
    return OneIn(4) ? static_cast<Outcome>(Below(12)) : Outcome::kOk;
  }
  LossReason Loss() {
    return OneIn(2) ? LossReason::kRevoked : LossReason::kNone;
  }

  LocalReply Reply() {
    LocalReply reply = {{.answer = {.outcome = AnyOutcome(),
                                    .token = FencingToken(Below(3)),
                                    .text = Text()},
                         .belief = Time(),
                         .loss = Loss(),
                         .is_portable = OneIn(2),
                         .loss_text = Text(),
                         .is_denied = OneIn(4),
                         .orders_writes = OneIn(2),
                         .is_queued = OneIn(20)},
                        AgentStatus{.name = Text(), .release = Text()}};
    Answer& answer = reply.answer;
    AgentStatus& status = *reply.status;
    status.upgrade.state = static_cast<UpgradeStatus::State>(Below(5));
    if (OneIn(2))
      reply.greeting.Make() = {
          .member_name = Text(), .outage = Text(), .scopes = {Text(), Text()}};
    for (uint64_t i = Below(3); i > 0; --i) {
      const Demand demand = {.permits = static_cast<uint16_t>(Below(2))};
      answer.locks.push_back({.key = Text(),
                              .token = FencingToken(Below(3)),
                              .holder_name = Text(),
                              .owner = Text(),
                              .revoke_reason = Text(),
                              .is_cached = OneIn(2),
                              .has_value = OneIn(2),
                              .delay_remaining = Time(),
                              .waits_for = Text(),
                              .client = Text()});
      // "text_base64" now follows "text", and no longer "holder".
      if (answer.text != "\xff") answer.holder = answer.locks.back();
      answer.waiters.push_back({.name = Text(),
                                .owner = Text(),
                                .waits_for = Text(),
                                .client = Text()});
      answer.values.push_back(Text());
      answer.news.events.push_back(
          {static_cast<LockEvent::Kind>(Below(
               static_cast<uint64_t>(LockEvent::Kind::kSessionEnded) + 1)),
           Text(), answer.token, Text(), Text(), demand, Text()});
      answer.members.push_back(
          {.name = Text(), .role = MemberRole::kVoter, .zone = Text()});
      reply.leases.push_back({Text(), answer.token, AnyOutcome(), Text(),
                              Time(), Loss(), Text(), Text()});
      status.problems.push_back(Text());
      status.seeds.emplace_back();
      status.limits.emplace_back().name = absl::StrCat(i);
      status.survival.voters.emplace_back().name = Text();
      status.survival.zones.emplace_back().name = Text();
      status.outage.missing.emplace_back().name = Text();
      status.upgrade.members = answer.members;
    }
    return reply;
  }

 private:
  Random random_;
};

// All that `codec` asks and sends, with pieces and replies drawn from `seed`.
std::string Converse(ClientCodec& codec, absl::string_view input,
                     uint64_t seed) {
  Generator generator(seed);
  std::string log;
  const auto answer = [&](const LocalRequest& request) {
    absl::StrAppend(&log, "<request>", EncodeLocal(request));
    LocalReply reply = generator.Reply();
    reply.id = request.id;
    ClientCodec::Step step = codec.Reply(reply);
    log += step.bytes;
    return step;
  };
  const size_t piece =
      generator.OneIn(2) ? input.size() : 1 + generator.Below(40);
  for (size_t at = 0; at < input.size(); at += piece) {
    ClientCodec::Step step = codec.Receive(input.substr(at, piece));
    log += step.bytes;
    while (step.request.has_value()) step = answer(*step.request);
    for (const LocalRequest& request : step.concurrent) answer(request);
    if (step.closes) return log + "<closed>";
  }
  return log + codec.RefuseSlowSender();
}

TEST(SameAnswersTest, ForAnyFieldsAndReplies) {
  constexpr uint64_t kSeeds = 100'000;
  uint64_t accepted = 0;
  for (uint64_t seed = 1; seed <= kSeeds; ++seed) {
    const std::string input = Generator(seed).Request();
    const std::string before =
        Converse(*former::MakeHttpCodec(absl::UnixEpoch), input, ~seed);
    ASSERT_EQ(Converse(*MakeHttpCodec(absl::UnixEpoch), input, ~seed), before)
        << "seed " << seed << ": " << absl::CEscape(input);
    accepted += absl::StrContains(before, "<request>");
  }
  EXPECT_GT(accepted, kSeeds / 4);
}

// A request in one of the forms that clients and people send, right or wrong.
std::string AnyFraming(Generator& generator) {
  const auto usually = [&](const char* usual, const char* others) {
    return generator.OneIn(6) ? generator.Pick(others) : usual;
  };
  const std::string end = usually("\r\n", "\n");
  const bool is_post = generator.OneIn(2);
  std::string bytes = usually("", "\r\n|\n\n");
  bytes += usually(is_post ? "POST " : "GET ",
                   "GET  |HEAD |PUT |OPTIONS |FOO |get ");
  bytes += usually("", "http://a|https://u@[::1]:80|http://|a");
  bytes += usually(is_post ? "/v1/check" : "/v1/lock?key=a",
                   "/|/v1/status?|/v1/lock??key=a?|/v1/lock?key=\xc3\xa4|/v1/"
                   "lock?key={\"}|/a b|/a#b|/\x01|/v1/stream");
  bytes +=
      usually(
          " HTTP/1.1",
          " HTTP/1.0| HTTP/1.2|  HTTP/1.1| HTTP/2.0| http/1.1| HTTP/1.10|") +
      end;
  if (!generator.OneIn(12)) bytes += "Host: x" + end;
  while (generator.OneIn(2)) {
    bytes += generator.Pick(
                 "host:|Connection: close|Connection: TE, "
                 "Keep-Alive|Proxy-Connection: close|Connection:|Connection: "
                 "Upgrade|Upgrade: h2c|Expect: 100-continue|Idempotency-Key: "
                 "\"k\" |X:|X:\t\xff |X: a\r\n b|X : a|X|: a|X: "
                 "a\x01|Content-Length: -1|Content-Length: 1, "
                 "1|Content-Length: 999999|Transfer-Encoding: gzip") +
             end;
  }
  if (!is_post) return bytes + end;
  const std::string body = R"({"key":"a","token":"7"})";
  if (generator.OneIn(2))
    return bytes +
           usually("Content-Length: 23",
                   "content-length:023 |Content-Length: +23|Content-Length: "
                   "23\r\nContent-Length: 23") +
           end + end + body;
  bytes += "Transfer-Encoding: Chunked" + end + end;
  if (!generator.OneIn(8))
    bytes += usually("17", "017|17;a|17;a=\"b\"|zz|fffffffffffffffff") +
             "\r\n" + body + "\r\n";
  return bytes + "0\r\n" + usually("", "X: y\r\n|Connection: close\r\n") +
         "\r\n";
}

// Each parser has its own words for the refusal that ends a connection. Beast
// refuses a chunk's size only at the end of its line, so "100 Continue" may
// come first (seed 39146).
std::string WithoutLastText(const std::string& log) {
  const size_t at = log.rfind("HTTP/1.1 400 ");
  const bool is_last = at != std::string::npos &&
                       log.find("\r\nDate: ", at) == log.rfind("\r\nDate: ");
  return is_last && absl::EndsWith(log, "<closed>")
             ? absl::StrCat(absl::StripSuffix(log.substr(0, at),
                                              "HTTP/1.1 100 Continue\r\n\r\n"),
                            "<400 and closed>")
             : log;
}

TEST(SameAnswersTest, ForAnyFraming) {
  int failures = 0;
  for (uint64_t seed = 1; seed <= 100'000 && failures < 12; ++seed) {
    Generator generator(seed);
    std::string input = AnyFraming(generator);
    if (generator.OneIn(3)) input += AnyFraming(generator);
    const std::string before = WithoutLastText(
        Converse(*former::MakeHttpCodec(absl::UnixEpoch), input, ~seed));
    const std::string after = WithoutLastText(
        Converse(*MakeHttpCodec(absl::UnixEpoch), input, ~seed));
    EXPECT_EQ(after, before) << "seed " << seed << ": " << absl::CEscape(input);
    failures += after != before;
  }
}

}  // namespace
}  // namespace cachalot::tools
