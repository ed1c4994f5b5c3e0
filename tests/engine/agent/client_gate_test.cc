// Who the sender of a request is, and what it may ask for.

#include <cstdint>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/str_cat.h"
#include "engine/base/checksum.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/engine/agent/driven_custodian.h"

namespace cachalot {
namespace {

using testing::ElementsAre;

class ClientGateTest : public testing::Test {
 protected:
  using enum Right;
  static constexpr ConnectionId kUser{1};
  static constexpr ConnectionId kWeb{2};

  static uint64_t Digest(absl::string_view name, uint64_t secret) {
    return Checksum(absl::StrCat(secret, " ", name)) | 1;
  }
  static std::string Explain(absl::string_view name, const Need& need) {
    return absl::StrCat(name, " lacks ", need.keys.text);
  }

  ClientGateTest() {
    Step(AnnounceSession{.belief_end = FastInstant::Never()});
    Step(ClientConnected{kUser, {.principal = 1}, {}, {"user:1", "group:7"}});
    Step(ClientConnected{
        kWeb, {.principal = 2, .machine = 1}, {}, {"cert:web"}});
    Allow({{{"group:7"}, {kAcquire, kForce, kAdminister}, {"", true}},
           {{"cert:web"}, {kAcquire}, {"web/", true}}});
  }
  void Step(AgentEvent event) { agent_.Step(Now(), std::move(event)); }
  void Allow(std::vector<AccessRule> rules) {
    Step(AccessChanged{std::move(rules)});
  }
  static ClientRequest Acquire(const std::string& key, uint64_t secret,
                               const std::string& first_caller = "") {
    return {.secret = secret,
            .what = AcquireLock{{key, absl::Seconds(5)}},
            .is_portable = true,
            .first_caller = first_caller};
  }
  uint64_t FindHolder(ConnectionId id, ClientRequest request) {
    agent_.submissions.clear();
    request.id = ++last_id_;
    Step(RequestReceived{id, std::move(request)});
    return std::get<AcquireRequest>(agent_.submissions.at(0).body)
        .portable.holder;
  }
  bool IsDenied(ConnectionId id, ClientRequest request) {
    agent_.replies.clear();
    Step(RequestReceived{id, std::move(request)});
    return !agent_.replies.empty() && agent_.replies[0].reply.is_denied;
  }

  uint64_t last_id_ = 0;
  DrivenCustodian agent_{{.functions = {{Digest, Explain}}}};
};

TEST_F(ClientGateTest, AHolderIsItsNameAndItsSecret) {
  const uint64_t holder = FindHolder(kUser, Acquire("web/a", 5));
  EXPECT_NE(FindHolder(kUser, Acquire("web/a", 6)), holder);
  EXPECT_NE(FindHolder(kWeb, Acquire("web/a", 5)), holder);
  EXPECT_EQ(FindHolder(kUser, Acquire("web/b", 5)), holder);
}

TEST_F(ClientGateTest, OnlyASecretProvesAnEarlierName) {
  for (const uint64_t secret : {0U, 5U}) {
    const uint64_t local = FindHolder(kUser, Acquire("web/a", secret));
    EXPECT_NE(FindHolder(kWeb, Acquire("web/a", secret)), local);
    EXPECT_EQ(FindHolder(kWeb, Acquire("web/a", secret, "user:1")) == local,
              secret != 0);
  }
}

TEST_F(ClientGateTest, AClientCannotChooseItsHolder) {
  ClientRequest request = Acquire("a", 5);
  request.holder = 42;
  EXPECT_EQ(FindHolder(kUser, request), Digest("user:1", 5));
  request.is_portable = false;
  EXPECT_EQ(FindHolder(kUser, request), 0);
}

TEST_F(ClientGateTest, ASealedRequestHasNoSecretAndIsServedAlike) {
  AgentEvent event =
      RequestReceived{kUser,
                      {.secret = 5,
                       .what = PassLock{"a",
                                        FencingToken(1),
                                        {.ttl = absl::Seconds(5), .secret = 6}},
                       .is_portable = true}};
  agent_.Seal(event);
  const ClientRequest& sealed = std::get<RequestReceived>(event).request;
  EXPECT_EQ(sealed.secret, Digest("", 5));
  EXPECT_EQ(sealed.as<PassLock>()->terms.secret, Digest("", 6));
  Step(std::move(event));
  const Portable& moved =
      std::get<AcquireRequest>(agent_.submissions.at(0).body).portable;
  EXPECT_EQ(moved.former_holder, Digest("user:1", 5));
  EXPECT_EQ(moved.holder, Digest("user:1", 6));
}

TEST_F(ClientGateTest, ALockDoesNotPassForAClientThatHasHungUp) {
  Step(RequestReceived{
      .connection = kUser,
      .request = {.secret = 5, .what = PassLock{"a", FencingToken(1)}},
      .has_hung_up = true});
  EXPECT_TRUE(agent_.submissions.empty());
  EXPECT_EQ(agent_.replies.at(0).reply.answer.outcome, Outcome::kUnavailable);
}

TEST_F(ClientGateTest, ADenialIsExplainedAndLogged) {
  ASSERT_TRUE(IsDenied(kWeb, Acquire("db/a", 5, "user:1")));
  EXPECT_EQ(agent_.replies[0].reply.answer.text, "cert:web lacks db/a");
  EXPECT_EQ(agent_.denials.at(0).text, "cert:web lacks db/a");
  EXPECT_TRUE(agent_.submissions.empty());
}

TEST_F(ClientGateTest, NewRulesApplyToOpenConnections) {
  ASSERT_FALSE(IsDenied(kUser, Acquire("a", 5)));
  Allow({});
  EXPECT_TRUE(IsDenied(kUser, Acquire("a", 5)));
  EXPECT_FALSE(IsDenied(kEmbedder, Acquire("a", 0)));
  EXPECT_EQ(agent_.submissions.size(), 2);
}

TEST_F(ClientGateTest, EachRightIsNeededByItself) {
  const std::vector<std::pair<Right, ClientRequest>> needs = {
      {kAcquire, Acquire("a", 5)},
      {kForce, {.what = ClusterRequest{RevokeRequest{"a"}}}},
      {kAdminister, {.what = DriverRequest(StopRequest())}}};
  for (const auto& [right, request] : needs) {
    std::vector<Right> others = {kAcquire, kForce, kAdminister};
    std::erase(others, right);
    Allow({{{"user:1"}, others, {"", true}}});
    EXPECT_TRUE(IsDenied(kUser, request));
  }
  EXPECT_TRUE(agent_.for_driver.empty());
}

TEST_F(ClientGateTest, AGreetingNamesTheCallerAndItsWidestScopeFirst) {
  Allow({{{"cert:web"}, {kAcquire}, {"web/a/", true}},
         {{"cert:web"}, {kAcquire}, {"web/", true}},
         {{"cert:web"}, {kAcquire}, {"one-key"}},
         {{"cert:web"}, {kRead}, {"db/", true}}});
  Step(RequestReceived{
      kWeb, {.what = DriverRequest(StatusRequest()), .is_greeting = true}});
  EXPECT_EQ(agent_.greetings.at(0).caller, "cert:web");
  EXPECT_THAT(agent_.greetings[0].scopes, ElementsAre("web/", "web/a/"));
  EXPECT_TRUE(agent_.for_driver.empty());
}

}  // namespace
}  // namespace cachalot
