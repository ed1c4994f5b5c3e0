#include <sys/socket.h>
#include <unistd.h>

#include <fstream>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/time/time.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "io/api/coordinator.h"
#include "io/local/access_rules.h"
#include "io/local/client.h"
#include "io/os/socket.h"
#include "io/os/wait_deadline.h"
#include "tests/io/secure/test_authority.h"
#include "tests/io/testing/connect_from.h"
#include "tests/io/testing/briefly.h"

namespace cachalot {
namespace {

using enum LocalOperation;
using testing::HasSubstr;

constexpr absl::Duration kPatience = absl::Seconds(20);
constexpr char kRules[] = R"(# who, rights, keys
user:*      acquire,force,administer  *
cert:web-*  acquire                   jobs/*
cert:web-1  read                      a\x20b
group:77    force                     x
)";

TEST(AccessRulesTest, TheMissingRuleIsOneThatHelps) {
  const Caller caller = Caller::OfCertificate("a b*");
  const Need need = {Right::kForce, {"\\ *\xff*"}};
  const absl::Status denied =
      AccessRules::Parse(kRules)->Check(caller, need).status();
  const std::vector<std::string> parts = absl::StrSplit(denied.message(), '"');
  const AccessRules more = AccessRules::Parse(kRules + parts.at(1)).value();
  EXPECT_EQ(more.Check(caller, need).value_or(0), 6);
  EXPECT_FALSE(more.Check(Caller::OfCertificate("a bc"), need).ok());
}

TEST(AccessRulesTest, ADenialByDefaultBlamesNoFileOfTheAgent) {
  const absl::Status denial =
      AccessRules::Default()
          .Check(Caller::OfCertificate("web"), {.right = Right::kForce})
          .status();
  EXPECT_THAT(std::string(denial.message()),
              HasSubstr("the agent's access rules (see --access-file) have"));
}

TEST(AccessRulesTest, GroupsCountAndCertificatesAreNoUsers) {
  const AccessRules rules = AccessRules::Parse("group:77 administer *").value();
  const Need need = {Right::kAdminister, {"", true}};
  EXPECT_TRUE(rules.Check(Caller::Of({.groups = {3, 77}}), need).ok());
  EXPECT_FALSE(rules.Check(Caller::Of({.user = 77, .group = 770}), need).ok());
  EXPECT_FALSE(rules.Check(Caller::OfCertificate("group:77"), need).ok());
  EXPECT_FALSE(
      AccessRules::Default().Check(Caller::OfCertificate("a"), need).ok());
}

TEST(AccessRulesTest, CommentsAndEditorsOfWindowsDoNoHarm) {
  const AccessRules rules = AccessRules::Parse(
                                "\xef\xbb\xbfuser:0 administer * # root\r\n"
                                "cert:a read #b\t#c\r\n")
                                .value();
  const Caller caller = Caller::OfCertificate("a");
  EXPECT_TRUE(rules.Check(caller, {Right::kRead, {"#b"}}).ok());
  EXPECT_FALSE(rules.Check(caller, {Right::kRead, {"#c"}}).ok());
}

TEST(AccessRulesTest, TheRuleOfAnUnknownNameAllowsNothingAndIsReported) {
  const AccessRules rules = AccessRules::Parse(
                                "user:no-such-user administer *\n"
                                "group:no-such-group read *\n"
                                "user:no-such-user read *\n"
                                "user:root read a")
                                .value();
  const Caller root = Caller::Of({});
  EXPECT_TRUE(rules.Check(root, {Right::kRead, {"a"}}).ok());
  EXPECT_FALSE(rules.Check(root, {Right::kRead, {"b"}}).ok());
  EXPECT_THAT(
      rules.DescribeUnknownNames(),
      testing::ElementsAre(HasSubstr("line 2: unknown group \"no-such-group\""),
                           HasSubstr("line 1: unknown user \"no-such-user\"")));
}

TEST(AccessRulesTest, MistakesHaveTheirLines) {
  for (const char* rule :
       {"web read *", "cert:a read", "cert:a write *", "cert:a read a*b",
        "cert: read *", "cert:a administer a*", "cert:a read \\"}) {
    EXPECT_THAT(
        AccessRules::Parse(absl::StrCat(kRules, rule)).status().ToString(),
        HasSubstr("line 6"))
        << rule;
  }
  EXPECT_THAT(AccessRules::Parse("").status().ToString(),
              HasSubstr("lock all administrators out"));
}

// A member with rules, and its clients over TLS.
class RemoteTest : public testing::Test {
 protected:
  RemoteTest() {
    authority_.Issue("n1");
    std::ofstream(rules_) << kRules;
    CoordinatorOptions options = {.bind = "127.0.0.1:0", .bootstrap = true};
    options.certificates = authority_.files().FilesOf("n1");
    options.clients = address_.ToString();
    options.access_file = rules_;
    options.lease.leave_timeout = absl::Seconds(1);
    member_ = Coordinator::Create(options).value();
    EXPECT_TRUE(member_->Connect(kPatience).ok());
    web_ = Connect("web-1");
  }

  std::unique_ptr<LocalClient> Connect(const std::string& name,
                                       absl::Duration timeout = kPatience) {
    return LocalClient::ConnectRemote(
               address_,
               authority_.Issue(name, CertificateRole::kClient,
                                StreamUse::kClients),
               {.timeout = timeout})
        .value();
  }
  Answer Ask(LocalRequest request) {
    request.lock.ttl = absl::Hours(1);
    return web_->Call(request, kPatience).value().answer;
  }
  // Takes jobs/a. Until when it may believe in that.
  WaitDeadline Hold() {
    token_ = Ask({.operation = kAcquire,
                  .lock = {.key = "jobs/a", .owner = "me"},
                  .release_on_disconnect = true,
                  .keep_renewed = true})
                 .token;
    const WaitDeadline end = Check(*web_);
    EXPECT_FALSE(end.has_passed());
    return end;
  }
  WaitDeadline Check(LocalClient& client) {
    const WaitDeadline timer = WaitDeadline::After(kPatience);
    const absl::Duration belief = client
                                      .Call({.operation = kCheck,
                                             .lock = {.key = "jobs/a"},
                                             .token = token_},
                                            kPatience)
                                      .value()
                                      .belief;
    return WaitDeadline::After(belief - (kPatience - timer.left()));
  }
  void ExpectFreeAfter(const WaitDeadline& belief) {
    EXPECT_TRUE(
        Briefly(member_->Lock("jobs/a", absl::Seconds(5), {.wait = kPatience})).ok());
    EXPECT_EQ(belief.left(), absl::ZeroDuration()) << "two hold the lock";
  }

  TestAuthority authority_;
  const std::string rules_ = authority_.directory() + "/access";
  const Address address_ = BindSockets(Address::V4(127, 0, 0, 2, 0))->address;
  std::unique_ptr<Coordinator> member_;
  std::unique_ptr<LocalClient> web_;
  FencingToken token_;
};

TEST_F(RemoteTest, EachRequestNeedsItsRule) {
  const std::vector<LocalRequest> denied = {
      {.operation = kAcquire, .lock = {.key = "jobs"}},
      {.operation = kAcquire, .lock = {.key = "a b"}},
      {.operation = kAcquire, .lock = {.key = "jobs/a", .also = {{"other"}}}},
      {.operation = kRelease, .lock = {.key = "other"}},
      {.operation = kCheck, .lock = {.key = "other"}},
      {.operation = kGet, .lock = {.key = "other"}},
      {.operation = kVerify, .lock = {.key = "other"}},
      {.operation = kListWaiters, .lock = {.key = "other"}},
      {.operation = kListLocks, .lock = {.key = "jobs/"}},
      {.operation = kWatch, .lock = {.key = "a b"}, .is_prefix = true},
      {.operation = kRevoke, .lock = {.key = "jobs/a"}, .reason = "why"},
      {.operation = kTransferLeader},
      {.operation = kKick},
      {.operation = kStop},
      {.operation = kRecover},
      {.operation = kInit},
      {.operation = kLeave}};
  for (const LocalRequest& request : denied) {
    EXPECT_THAT(Ask(request).text, HasSubstr("no rule such as \"cert:web-1 "))
        << &request - denied.data();
  }
  EXPECT_EQ(Ask({.operation = kGet, .lock = {.key = "a b"}}).outcome,
            Outcome::kOk);
  EXPECT_EQ(Ask({.operation = kListLocks, .list = {"jobs/"}}).outcome,
            Outcome::kOk);
  EXPECT_EQ(web_->Call(StatusRequest(), kPatience)->status->measures.denied,
            std::ssize(denied));
}

TEST_F(RemoteTest, ATokenIsNoProofForAnother) {
  Hold();
  const HeldLock embedded = member_->Lock("jobs/b", absl::Hours(1)).value();
  const auto first = std::exchange(web_, Connect("web-2"));
  for (const LocalRequest& request : std::vector<LocalRequest>{
           {.operation = kAcquire,
         .lock = {.key = "jobs/a", .holding = {token_}}},
           {.operation = kRenew, .lock = {.key = "jobs/a"}, .token = token_},
           {.operation = kSetValue, .lock = {.key = "jobs/a"}, .token = token_},
           {.operation = kRelease, .lock = {.key = "jobs/a"}, .token = token_},
           {.operation = kRelease, .lock = {.key = "jobs/a", .owner = "me"}},
           {.operation = kRelease,
           .lock = {.key = "jobs/b"},
           .token = embedded.token()}}) {
    EXPECT_EQ(Ask(request).outcome, Outcome::kNotHeld);
  }
  web_ = Connect("web-1", absl::ZeroDuration());
  EXPECT_EQ(
      Ask({.operation = kRelease, .lock = {.key = "jobs/a", .owner = "me"}})
          .outcome,
      Outcome::kOk);
}

TEST_F(RemoteTest, ABrokenConnectionFreesALockAfterItsPromise) {
  const WaitDeadline belief = Hold();
  web_.reset();
  ExpectFreeAfter(belief);
}

TEST_F(RemoteTest, ALockThatTheAgentTakesBackIsNotToldAsReleased) {
  const auto watchdog = Connect("web-1");
  Hold();
  watchdog->Send(
      {.operation = kAwaitLoss, .lock = {.key = "jobs/a"}, .token = token_});
  const WaitDeadline belief = Check(*watchdog);
  web_.reset();
  ExpectFreeAfter(belief);
  // Who hears of a release stops watching, and lets his command run.
  EXPECT_EQ(watchdog->Receive(kPatience)->loss, LossReason::kExpired);
}

TEST_F(RemoteTest, ClientsThatDoNotReadAreBoundedTogether) {
  std::vector<std::unique_ptr<LocalClient>> greedy;
  Hold();
  for (int i = 0; i < 12; ++i) {
    ASSERT_EQ(Ask({.operation = kSetValue,
                   .lock = {.key = "jobs/a"},
                   .token = token_,
                   .value = std::string(4000, 'v')})
                  .outcome,
              Outcome::kOk);
    greedy.push_back(Connect("web-2"));
    // Otherwise the kernel enlarges the buffer of a client that reads.
    const int bytes = 128 << 10;
    ASSERT_EQ(setsockopt(greedy.back()->fd(), SOL_SOCKET, SO_RCVBUF, &bytes,
                         sizeof bytes),
              0);
  }
  // Each reply has 50 KB. The clients read a few, because the kernel ends a
  // connection that takes nothing for some seconds.
  for (int round = 0; web_->Call(StatusRequest(), kPatience)
                          .value()
                          .status->measures.clients_refused == 0;
       ++round) {
    ASSERT_LT(round, 200);
    for (const auto& client : greedy) {
      for (int i = 0; i < 30; ++i) {
        client->Send({.operation = kGet,
                      .lock = {.key = "jobs/a"},
                      .with_events = true,
                      .is_local = true});
      }
      client->Flush(kPatience).IgnoreError();
      // Reads are answered in their order.
      Ask({.operation = kGet, .lock = {.key = "jobs/a"}, .is_local = true});
      for (int i = 0; i < 5; ++i) client->Receive(kPatience).IgnoreError();
    }
  }
}

TEST_F(RemoteTest, ForceWaitsForThePromise) {
  const WaitDeadline belief = Hold();
  std::ofstream(rules_) << kRules << "cert:admin force *";
  ASSERT_TRUE(member_->ReloadKeys().ok());
  const auto holder = std::exchange(web_, Connect("admin"));
  EXPECT_EQ(
      Ask({.operation = kRevoke, .lock = {.key = "jobs/a"}, .reason = "why"})
          .outcome,
      Outcome::kOk);
  ExpectFreeAfter(belief);
}

TEST_F(RemoteTest, LeavingWaitsForThePromise) {
  const WaitDeadline belief = Hold();
  EXPECT_TRUE(member_->Leave().ok());
  EXPECT_EQ(belief.left(), absl::ZeroDuration());
}

TEST_F(RemoteTest, ASilentClientIsRevokedWithoutAReload) {
  const WaitDeadline belief = Hold();
  ASSERT_TRUE(authority_.files().Revoke("web-1").ok());
  ExpectFreeAfter(belief);
  EXPECT_FALSE(web_->Call(StatusRequest(), kPatience).ok());
}

TEST_F(RemoteTest, BadRulesLeaveTheOldOnes) {
  std::ofstream(rules_) << "cert:* acquire *";
  EXPECT_FALSE(member_->ReloadKeys().ok());
  EXPECT_THAT(member_->GetStatus()->problems,
              testing::Contains(HasSubstr(rules_)));
  EXPECT_EQ(Ask({.operation = kAcquire, .lock = {.key = "other"}}).outcome,
            Outcome::kInvalid);
  Hold();
}

TEST_F(RemoteTest, SilentStrangersShutNobodyOut) {
  std::vector<FileDescriptor> strangers;
  // They are on its own host, so the client has to try again.
  for (int i = 0; i < 1050; ++i) strangers.push_back(ConnectFrom(1, address_));
  EXPECT_GE(Connect("web-2", 2 * kPatience)
                ->Call(StatusRequest(), kPatience)
                ->status->measures.clients_refused,
            1050 - 1024);
  Hold();
}

}  // namespace
}  // namespace cachalot
