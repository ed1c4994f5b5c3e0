#include "tools/agent/http/replies.h"

#include <string>
#include <utility>
#include <vector>

#include "absl/time/time.h"
#include "gtest/gtest.h"
#include "tests/tools/agent/http/exchange.h"
#include "tools/agent/http/cursor.h"

namespace cachalot::tools {
namespace {

std::string PostAcquire() {
  return Post("/v1/acquire", R"({"key": "a", "ttl": 30})");
}
std::string PostForToken(const char* path) {
  return Post(path, R"({"key": "a", "token": "7"})");
}

TEST(RepliesTest, AGrantHasItsTokenAsAStringAndItsValidityRoundedDown) {
  LocalReply reply = OkReply();
  reply.answer.token = FencingToken(FencingToken::kMax);
  reply.belief = absl::Seconds(30) - absl::Nanoseconds(1);
  reply.is_portable = true;
  EXPECT_EQ(
      Exchange(PostAcquire(), reply).body.dump(),
      R"({"outcome":"ok","key":"a","token":"9223372036854775807","valid_ms":29999,"portable":true})");
}

TEST(RepliesTest, ARenewalRepeatsTheTokenAndItsValidityIsNotNegative) {
  LocalReply reply = OkReply();
  reply.belief = -absl::Seconds(1);
  EXPECT_EQ(
      Exchange(PostForToken("/v1/renew"), reply).body.dump(),
      R"({"outcome":"ok","key":"a","token":"7","valid_ms":0,"portable":false})");
}

TEST(RepliesTest, AllValuesAreInBase64IfOneIsNotUtf8) {
  LocalReply reply = OkReply();
  reply.answer.values = {"x", ""};
  Json body = Exchange(PostAcquire(), reply).body;
  EXPECT_EQ(body.at("values").dump(), R"(["x",""])");
  EXPECT_FALSE(body.contains("values_base64"));
  reply.answer.values = {"x", "\xff"};
  body = Exchange(PostAcquire(), reply).body;
  EXPECT_EQ(body.at("values").dump(), R"(["x","\\xff"])");
  EXPECT_EQ(body.at("values_base64").dump(), R"(["eA==","/w=="])");
}

TEST(RepliesTest, ACheckTellsOfARevocation) {
  const LocalReply reply = {
      {.answer = {.outcome = Outcome::kOk, .text = "revoked (hangs)"},
       .belief = absl::Seconds(2),
       .loss = LossReason::kRevoked,
       .loss_text = "hangs"}};
  EXPECT_EQ(
      Exchange(PostForToken("/v1/check"), reply).body.dump(),
      R"({"outcome":"ok","valid_ms":2000,"must_release":{"reason":"revoked","text":"hangs"}})");
}

TEST(RepliesTest, AReleaseHasATokenOnlyOfAnHeir) {
  const std::string with_heir =
      Post("/v1/release", R"({"key": "a", "token": "7", "heir": "n2"})");
  LocalReply reply = OkReply();
  EXPECT_FALSE(Exchange(with_heir, reply).body.contains("token"));
  reply.answer.token = FencingToken(8);
  EXPECT_EQ(Exchange(with_heir, reply).body.at("token"), "8");
  EXPECT_FALSE(
      Exchange(PostForToken("/v1/release"), reply).body.contains("token"));
}

TEST(RepliesTest, ALockWithOnlyAValueHasNoHoldersButIsListed) {
  LocalReply reply = OkReply();
  reply.answer.locks = {{.key = "a", .has_value = true, .value_stays = true}};
  reply.answer.values = {"x"};
  EXPECT_EQ(
      Exchange(Get("/v1/lock?key=a"), reply).body.dump(),
      R"({"outcome":"ok","locks":[],"waiters":[],"more":false,"value":"x","value_stays":true,"cursor":""})");
  EXPECT_EQ(Exchange(Get("/v1/locks"), reply).body.at("locks").size(), 1);
}

TEST(RepliesTest, AWatchReturnsTheCursorForTheNext) {
  LocalReply reply = OkReply();
  reply.answer.news = {.missed = true, .next = {{1, 2}, {LogIndex(3), 4}}};
  const Json body = Exchange(Get("/v1/events?key=a"), reply).body;
  EXPECT_EQ(body.at("missed"), true);
  EXPECT_EQ(ParseCursor(ReadText(body, "cursor")), reply.answer.news.next);
}

TEST(RepliesTest, ListsMembersAsTheCommandDoes) {
  LocalReply reply = OkReply();
  reply.answer.members = {{.name = "b", .state = MemberState::kAlive},
                          {.name = "gone", .state = MemberState::kLeft},
                          {.name = "a", .state = MemberState::kAlive}};
  const Json members = Exchange(Get("/v1/members"), reply).body.at("members");
  ASSERT_EQ(members.size(), 2);
  EXPECT_EQ(members[0].at("name"), "a");
}

TEST(RepliesTest, EveryErrorHasItsStatusItsEffectAndAText) {
  const std::vector<std::pair<Outcome, int>> cases = {
      {Outcome::kInvalid, 400},  {Outcome::kHeld, 409},
      {Outcome::kTimedOut, 409}, {Outcome::kNotHeld, 409},
      {Outcome::kDeadlock, 409}, {Outcome::kRefused, 409},
      {Outcome::kBusy, 429},     {Outcome::kUnavailable, 503},
      {Outcome::kLeaving, 503},  {Outcome::kWithdrawn, 503},
      {Outcome::kUnknown, 504}};
  for (const auto& [outcome, status] : cases) {
    const Response response =
        Exchange(PostAcquire(), {{.answer = {.outcome = outcome}}});
    EXPECT_EQ(response.status, status) << outcome;
    EXPECT_EQ(response.body.at("outcome"), OutcomeName(outcome));
    EXPECT_EQ(response.body.at("effect"),
              status == 504 ? "unknown" : "refused");
    EXPECT_NE(response.text(), "");
  }
}

TEST(RepliesTest, ADenialIsForbidden) {
  const Response response =
      Exchange(PostAcquire(),
               {{.answer = {.outcome = Outcome::kInvalid, .text = "no rule"},
                 .is_denied = true}});
  EXPECT_EQ(response.status, 403);
  EXPECT_EQ(response.body.dump(),
            R"({"outcome":"invalid","effect":"refused","text":"no rule"})");
}

TEST(RepliesTest, ARefusalNamesTheHolder) {
  const LockInfo holder = {.token = FencingToken(7), .holder_name = "n1"};
  const Json body =
      Exchange(PostAcquire(),
               {{.answer = {.outcome = Outcome::kHeld, .holder = holder}}})
          .body;
  EXPECT_FALSE(body.contains("token"));
  EXPECT_EQ(body.at("holder").at("token"), "7");
  EXPECT_EQ(body.at("holder").at("name"), "n1");
}

}  // namespace
}  // namespace cachalot::tools
