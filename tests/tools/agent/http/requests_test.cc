#include "tools/agent/http/requests.h"

#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "engine/types/limits.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/tools/agent/http/exchange.h"
#include "tools/agent/http/cursor.h"
#include "tools/agent/http/json_body.h"
#include "tools/agent/http/query.h"

namespace cachalot::tools {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

// The text of the 400 that `bytes` get, on a connection that stays open.
std::string WhyInvalid(const std::string& bytes) {
  const ClientCodec::Step step = MakeHttpCodec()->Receive(bytes);
  EXPECT_FALSE(step.request.has_value() || step.closes) << bytes;
  const Response response = OnlyResponse(step.bytes);
  EXPECT_EQ(response.status, 400);
  return response.text();
}

// An acquire of "a" for a second, with `fields` added or replaced.
std::string AcquireWith(const std::string& fields,
                        const std::string& headers = "") {
  Json body = {{"key", "a"}, {"ttl", 1}};
  body.update(Json::parse(absl::StrCat("{", fields, "}")));
  return Post("/v1/acquire", body.dump(), headers);
}

std::string CheckWithToken(const std::string& token) {
  return Post("/v1/check",
              absl::StrCat(R"({"key": "a", "token": )", token, "}"));
}

TEST(RequestsTest, ReadsEveryFieldOfAnAcquire) {
  const LocalRequest request = Accepted(Post("/v1/acquire", R"({
      "key": "a", "ttl": "1m30s", "wait": 1.5, "owner": "me", "mode": "shared",
      "also": [{"key": "b"}, {"key": "c", "permits": 5, "takes": 2}, {"key": "d", "permits": 3}],
      "holding": ["4", 5], "delay": "1500ms", "idempotency_key": "once",
      "release_on_disconnect": true})"));
  EXPECT_EQ(request.operation, LocalOperation::kAcquire);
  const AcquireRequest& lock = request.lock;
  EXPECT_EQ(lock.key, "a");
  EXPECT_EQ(lock.ttl, absl::Seconds(90));
  EXPECT_EQ(lock.wait, absl::Milliseconds(1500));
  EXPECT_EQ(lock.owner, "me");
  EXPECT_EQ(lock.demand, Demand{.mode = LockMode::kShared});
  EXPECT_THAT(
      lock.also,
      ElementsAre(KeyDemand{"b"}, KeyDemand{"c", {.permits = 5, .takes = 2}},
                  KeyDemand{"d", {.permits = 3, .takes = 1}}));
  EXPECT_THAT(lock.holding, ElementsAre(FencingToken(4), FencingToken(5)));
  EXPECT_EQ(lock.delay, absl::Milliseconds(1500));
  EXPECT_EQ(request.idempotency_key, "once");
  EXPECT_TRUE(request.release_on_disconnect && request.is_portable &&
              lock.releases_itself);
  EXPECT_FALSE(request.keep_renewed);
}

TEST(RequestsTest, NullIsAbsent) {
  const LocalRequest request = Accepted(AcquireWith(
      R"("wait": null, "owner": null, "mode": null, "permits": null, "also": null,
         "key_base64": null, "holding": null, "release_on_disconnect": null)"));
  EXPECT_EQ(request.lock.wait, absl::ZeroDuration());
  EXPECT_TRUE(request.lock.demand.IsPlain());
  EXPECT_FALSE(request.release_on_disconnect);
}

TEST(RequestsTest, ReadsTheOperationsOfAHolder) {
  const auto read = [](const char* path, const char* fields,
                       LocalOperation operation) {
    LocalRequest request = Accepted(
        Post(path, absl::StrCat(R"({"key": "a", "token": "7")", fields, "}")));
    EXPECT_EQ(request.operation, operation);
    EXPECT_EQ(request.lock.key, "a");
    EXPECT_EQ(request.token, FencingToken(7));
    EXPECT_TRUE(request.is_portable) << path;
    return request;
  };
  read("/v1/check", "", LocalOperation::kCheck);
  LocalRequest request = read("/v1/renew", "", LocalOperation::kRenew);
  EXPECT_EQ(request.lock.ttl, absl::ZeroDuration());
  EXPECT_TRUE(request.lock.releases_itself);
  request = read("/v1/renew", R"(, "ttl": 0.1, "release_on_disconnect": true)",
                 LocalOperation::kRenew);
  EXPECT_EQ(request.lock.ttl, limits::TtlMin());
  EXPECT_TRUE(request.release_on_disconnect);
  request = read("/v1/release", R"(, "heir": "n2", "lost": true)",
                 LocalOperation::kRelease);
  EXPECT_EQ(request.member, "n2");
  EXPECT_TRUE(request.is_lost);
  request = read("/v1/value", R"(, "value": "x\u0000", "stays": true)",
                 LocalOperation::kSetValue);
  EXPECT_EQ(request.value, std::string("x\0", 2));
  EXPECT_TRUE(request.stays);
  read("/v1/value", R"(, "value": "")", LocalOperation::kSetValue);
}

TEST(RequestsTest, ReadsVerifyAndRevoke) {
  EXPECT_EQ(
      Accepted(Post("/v1/verify", R"({"key": "a", "token": 7})")).operation,
      LocalOperation::kVerify);
  const LocalRequest request =
      Accepted(Post("/v1/revoke", R"({"key": "a", "reason": "hangs"})"));
  EXPECT_EQ(request.operation, LocalOperation::kRevoke);
  EXPECT_EQ(request.reason, "hangs");
  EXPECT_TRUE(request.token.IsNone());
  // An unset variable must not revoke every holder.
  EXPECT_THAT(WhyInvalid(Post("/v1/revoke",
                              R"({"key": "a", "token": "", "reason": "x"})")),
              HasSubstr("is not a token"));
}

TEST(RequestsTest, NamesAMissingField) {
  EXPECT_THAT(WhyInvalid(Post("/v1/renew", R"({"key": "a"})")),
              HasSubstr(R"("token" is missing)"));
  EXPECT_THAT(WhyInvalid(Post("/v1/value", R"({"key": "a", "token": 7})")),
              HasSubstr(R"("value" is missing)"));
  EXPECT_THAT(WhyInvalid(Post("/v1/revoke", R"({"key": "a"})")),
              HasSubstr(R"("reason" is missing)"));
}

TEST(RequestsTest, ATokenIsExactOrRefused) {
  EXPECT_EQ(Accepted(CheckWithToken("9223372036854775807")).token,
            FencingToken(FencingToken::kMax));
  for (const char* const token :
       {"9223372036854775808", "99999999999999999999", "1.79e18", "7.0", "0",
        "-1", "true", R"("0")", R"(" 7")", R"("0x7")"}) {
    EXPECT_THAT(WhyInvalid(CheckWithToken(token)),
                HasSubstr(R"("token" is not a token)"));
  }
}

TEST(RequestsTest, NamesTheFieldThatIsWrong) {
  const std::vector<std::pair<std::string, std::string>> cases = {
      {R"("key": "")", R"("key" is missing or empty)"},
      {R"("key": 1)", R"("key" must be a string)"},
      {R"("key_base64": "*")", R"("key_base64" must be in base64)"},
      {R"("ttl": null)", R"("ttl" is missing)"},
      {R"("ttl": "30 years")", R"("ttl" must be a duration with a unit)"},
      {R"("ttl": 0)", R"("ttl" is 0; it must be from 100ms to 24h)"},
      {R"("ttl": 1e300)", "it must be from 100ms to 24h"},
      {R"("wait": -1)", R"("wait" must be a duration)"},
      {R"("delay": 61)", R"("delay" must be at most 1m)"},
      {R"("mode": "read")", "use one of exclusive, protected-write, shared"},
      {R"("mode": "shared", "permits": 2)", "does not apply to a semaphore"},
      {R"("permits": 65536)",
       R"("permits" must be an integer from 0 to 65535)"},
      {R"("permits": "2")", R"("permits" must be an integer)"},
      {R"("takes": 1)", R"("takes" needs "permits")"},
      {R"("permits": 2, "takes": 3)", R"("takes" must be from 1 to)"},
      {R"("also": ["b"])", R"("also[0]" must be an object)"},
      {R"("also": [{"key": "b"}, {}])", R"("also[1].key" is missing)"},
      {R"("also": [{"key": "b", "ttl": 1}])", R"(unknown field "also[0].ttl")"},
      {R"("holding": "7")", R"("holding" must be an array of at most 16)"},
      {R"("holding": ["7", null])", R"("holding[1]" is not a token)"},
      {R"("idempotency_key": "")", R"("idempotency_key" is empty)"},
      {R"("release_on_disconnect": "true")", "must be true or false"},
      {R"("ttl": null, "tll": 1)",
       R"(unknown field "tll"; did you mean "ttl"?)"},
      {R"("timeout": 1)", R"(unknown field "timeout"; use only key, )"},
  };
  for (const auto& [fields, text] : cases) {
    EXPECT_THAT(WhyInvalid(AcquireWith(fields)), HasSubstr(text)) << fields;
  }
}

TEST(RequestsTest, TheLargestAcquireFitsAndOneMoreDoesNot) {
  const std::string key(limits::kKeyBytesMax, '\x01');
  Json body = {{"key", key}, {"ttl", 1}};
  while (body["also"].size() + 1 < limits::kKeysPerClaimMax) {
    body["also"].push_back(
        {{"key", key}, {"mode", "exclusive"}, {"permits", 2}, {"takes", 1}});
  }
  EXPECT_EQ(Accepted(Post("/v1/acquire", body.dump())).lock.key, key);
  body["also"].push_back({{"key", "b"}});
  EXPECT_THAT(WhyInvalid(Post("/v1/acquire", body.dump())),
              HasSubstr("at most 15"));
  body["key"] = key + "x";
  EXPECT_THAT(WhyInvalid(Post("/v1/acquire", body.dump())),
              HasSubstr("has 1025 bytes; shorten it to 1024"));
}

TEST(RequestsTest, ShortensALongWait) {
  EXPECT_EQ(Accepted(AcquireWith(R"("wait": 1e300)")).lock.wait,
            limits::WaitMax());
}

TEST(RequestsTest, ReadsAnyBytesAsAddTextWritesThem) {
  const std::string key(limits::kKeyBytesMax, '\xff');
  Json body = {{"ttl", 1}};
  AddText(body, "key", key);
  EXPECT_EQ(Accepted(Post("/v1/acquire", body.dump())).lock.key, key);
  body.erase("key");
  EXPECT_EQ(Accepted(Post("/v1/acquire", body.dump())).lock.key, key);
}

TEST(RequestsTest, TheIdempotencyKeyMayBeAHeader) {
  const std::string header = "Idempotency-Key: x\r\n";
  EXPECT_EQ(Accepted(AcquireWith("", header)).idempotency_key, "x");
  EXPECT_EQ(Accepted(AcquireWith(R"("idempotency_key": "x")", header))
                .idempotency_key,
            "x");
  EXPECT_THAT(WhyInvalid(AcquireWith(R"("idempotency_key": "y")", header)),
              HasSubstr("differs"));
  const std::string too_long(kIdempotencyKeyBytesMax + 1, 'x');
  EXPECT_THAT(WhyInvalid(AcquireWith(
                  "", absl::StrCat("Idempotency-Key: ", too_long, "\r\n"))),
              HasSubstr("shorten it to 256"));
  Accepted(Get("/v1/status", header));
}

TEST(RequestsTest, NoLockDependsOnAConnectionThatIsAboutToClose) {
  const ClientCodec::Step step = MakeHttpCodec()->Receive(
      AcquireWith(R"("release_on_disconnect": true)", "Connection: close\r\n"));
  EXPECT_FALSE(step.request.has_value());
  EXPECT_THAT(OnlyResponse(step.bytes).text(), HasSubstr("stays open"));
}

TEST(RequestsTest, SkipsAByteOrderMark) {
  Accepted(Post("/v1/check",
                "\xef\xbb\xbf"
                R"({"key": "a", "token": 7})"));
}

TEST(RequestsTest, RefusesABodyThatIsNotOneSmallObject) {
  std::string many = "[0";
  for (size_t i = 0; i < kJsonValuesMax; ++i) many += ",0";
  const std::vector<std::pair<std::string, std::string>> cases = {
      {"", "is empty"},
      {"key=a", "not valid JSON at byte 1"},
      {"{} {}", "not valid JSON"},
      {"{\"key\": \"\xff\"}", "not valid JSON"},
      {R"({"key": "\ude00"})", "not valid JSON at byte 15"},
      {"{\"\xc3\": 1}", "not valid JSON at byte 4"},
      {R"({"ttl": 2e308})", "not valid JSON at byte 13"},
      {R"({"ttl": 1e999})", "not valid JSON"},
      {std::string("{\0}\0", 4), "UTF-16"},
      {"[]", "not an object"},
      {R"({"key": "a", "key": "b"})", R"("key" is repeated)"},
      {std::string(100000, '['), "nested more than 8"},
      {many, "more than 2048"},
  };
  for (const auto& [body, text] : cases) {
    EXPECT_THAT(WhyInvalid(Post("/v1/acquire", body)), HasSubstr(text));
  }
}

TEST(RequestsTest, QuotesLittleOfTheInput) {
  EXPECT_LT(WhyInvalid(AcquireWith(absl::StrCat("\"", std::string(100000, 'x'),
                                                "\": 1")))
                .size(),
            300);
}

TEST(RequestsTest, DecodesAQuery) {
  const LocalRequest request =
      Accepted(Get("/v1/lock?k%65y=a+b%2B%2f%FF%00=&&events=1"));
  EXPECT_EQ(request.operation, LocalOperation::kGet);
  EXPECT_EQ(request.lock.key, std::string("a b+/\xff\0=", 8));
  EXPECT_TRUE(request.with_events);
  EXPECT_EQ(Accepted(Get("/v1/lock?key_base64=%2Fw%3D%3D")).lock.key, "\xff");
  // curl sends a query as it is typed.
  EXPECT_EQ(Accepted(Get("/v1/lock?key=\xc3\xa4")).lock.key, "\xc3\xa4");
}

TEST(RequestsTest, ReadsPages) {
  EXPECT_EQ(
      Accepted(Get("/v1/locks?prefix=a&after=ab&after_token=7&limit=5")).list,
      (ListLocksRequest{"a", "ab", FencingToken(7), 5}));
  EXPECT_EQ(Accepted(Get("/v1/locks?prefix=&after=&after_token=")).list,
            ListLocksRequest());
  const LocalRequest request =
      Accepted(Get("/v1/waiters?key=a&skip=3&limit=4"));
  EXPECT_EQ(request.operation, LocalOperation::kListWaiters);
  EXPECT_EQ(request.skip, 3);
  EXPECT_EQ(request.list.limit, 4);
}

TEST(RequestsTest, ReadsAWatch) {
  const EventCursor cursor = {{~uint64_t{0}, 2}, {LogIndex(300), 4}};
  LocalRequest request =
      Accepted(Get("/v1/events?key=a&wait=2.5&cursor=" + FormatCursor(cursor)));
  EXPECT_EQ(request.operation, LocalOperation::kWatch);
  EXPECT_EQ(request.from, cursor);
  EXPECT_EQ(request.lock.wait, absl::Milliseconds(2500));
  EXPECT_FALSE(request.is_prefix);
  request = Accepted(Get("/v1/events?prefix=jobs/&cursor=&wait=1m"));
  EXPECT_EQ(request.lock.key, "jobs/");
  EXPECT_EQ(request.from, EventCursor());
  EXPECT_EQ(request.lock.wait, absl::Minutes(1));
  EXPECT_TRUE(request.is_prefix);
  EXPECT_TRUE(Accepted(Get("/v1/events?prefix=")).is_prefix);
}

TEST(RequestsTest, NamesTheParameterThatIsWrong) {
  std::string many = "/v1/status?";
  for (size_t i = 0; i <= kQueryParametersMax; ++i)
    absl::StrAppend(&many, i, "&");
  const std::vector<std::pair<std::string, std::string>> cases = {
      {"/v1/lock", R"("key" is missing)"},
      {"/v1/lock?key=100%", "write a percent sign as %25"},
      {"/v1/lock?key=%4g", "percent-encoding"},
      {"/v1/lock?key=a&key=b", R"("key" is repeated)"},
      {"/v1/lock?key=a&events", "must be true or false"},
      {"/v1/locks?limit=-1", R"("limit" must be an integer)"},
      {"/v1/events", R"(send it or "prefix")"},
      {"/v1/events?key=a&prefix=b", "conflicts"},
      {"/v1/events?key=a&wait=nan", R"("wait" must be a duration)"},
      {"/v1/events?key=a&cursor=1-2-3-4", "is not a cursor"},
      {"/v1/status?%ff=1",
       R"(unknown parameter "\xff"; this request takes none)"},
      {many, "more than 32"},
  };
  for (const auto& [target, text] : cases) {
    EXPECT_THAT(WhyInvalid(Get(target)), HasSubstr(text));
  }
}

TEST(RequestsTest, IgnoresNoFieldsInTheWrongPlace) {
  EXPECT_THAT(WhyInvalid(Post("/v1/acquire?wait=1", "{}")),
              HasSubstr("no query"));
  EXPECT_THAT(WhyInvalid(Get("/v1/locks", "Content-Length: 2\r\n") + "{}"),
              HasSubstr("no body"));
}

}  // namespace
}  // namespace cachalot::tools
