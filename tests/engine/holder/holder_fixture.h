#ifndef TESTS_ENGINE_HOLDER_HOLDER_FIXTURE_H_
#define TESTS_ENGINE_HOLDER_HOLDER_FIXTURE_H_

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "engine/holder/lease_holder.h"
#include "gtest/gtest.h"

namespace cachalot {

// Plays two agents. They accept connections and answer greetings at once; the
// test answers the rest.
class LeaseHolderTest : public testing::Test {
 protected:
  using enum LocalOperation;
  static constexpr absl::Duration kLease = absl::Seconds(30);
  static constexpr RequestId kFirst{1};

  struct Seen {
    LinkId link;
    LocalRequest request;
  };

  LeaseHolderTest() {
    for (uint64_t i = 0; i < 2; ++i) {
      greetings_.push_back({.version = kAgentProtocolVersion,
                            .member = NodeId{0, i + 1},
                            .member_name = absl::StrCat("n", i + 1),
                            .cluster = ClusterId{0, 1},
                            .has_leader = true,
                            .has_session = true});
    }
  }

  void Turn() {
    for (int i = 0; i < 5; ++i) {
      holder_.OnTime(now_);
      if (holder_.leases().size() < 100) holder_.CheckInvariants();
      CarryOut(std::exchange(holder_.output(), {}));
    }
  }
  void CarryOut(HolderOutput out) {
    for (AnswerRequest& answer : out.answers) {
      EXPECT_TRUE(answers_.emplace(answer.request, answer.answer).second);
    }
    for (const LeaseNotice& notice : out.notices) {
      told_ = notice.change;
      notices_.push_back(notice);
    }
    for (auto& [link, request] : out.sends) {
      if (!request.is_greeting) {
        sent_.push_back({link, ToLocalRequest(std::move(request))});
      } else if (!silent_.contains(link)) {
        AgentReply reply = {.id = request.id};
        reply.greeting.Make() = greetings_[agents_.at(link)];
        holder_.OnReply(now_, link, std::move(reply));
      }
    }
    for (const OpenLink& open : out.opens) {
      agents_[open.link] = open.agent;
      if (down_.contains(open.agent)) {
        holder_.OnDisconnected(now_, open.link, "gone");
      } else {
        holder_.OnConnected(now_, open.link, {});
      }
    }
  }
  void Pass(absl::Duration time) {
    const FastInstant end = now_ + time;
    while (holder_.NextDeadline() <= end) {
      now_ = std::max(now_, holder_.NextDeadline());
      Turn();
    }
    now_ = end;
  }
  void Submit(uint64_t number, Request body) {
    Turn();
    holder_.Submit(now_, RequestId(number), std::move(body));
    Turn();
  }
  void Ask(absl::Duration wait = absl::ZeroDuration()) {
    Submit(1, AcquireRequest{.key = "key", .ttl = kLease, .wait = wait});
  }
  size_t Count(LocalOperation operation) const {
    return static_cast<size_t>(std::ranges::count_if(
        sent_,
        [=](const Seen& seen) { return seen.request.operation == operation; }));
  }
  Seen Last(LocalOperation operation) const {
    for (auto seen = sent_.rbegin(); seen != sent_.rend(); ++seen) {
      if (seen->request.operation == operation) return *seen;
    }
    ADD_FAILURE() << "not sent: " << static_cast<int>(operation);
    return {};
  }
  void Answer(const Seen& seen, AgentReply reply) {
    reply.id = seen.request.id;
    holder_.OnReply(now_, seen.link, std::move(reply));
    Turn();
  }
  void Grant(const Seen& seen, absl::Duration promise = kLease,
             bool is_portable = true) {
    Answer(seen, {.answer = {.outcome = Outcome::kOk, .token = token_},
                  .belief = promise,
                  .is_portable = is_portable,
                  .orders_writes = orders_writes_});
  }
  void Confirm(absl::Duration promise) {
    Answer(Last(kRenewMany),
           {.leases = {{.outcome = Outcome::kOk, .belief = promise}}});
  }
  void Hold() {
    Ask();
    Grant(Last(kAcquire));
  }
  void Fail(LocalOperation operation, Outcome outcome) {
    Answer(Last(operation), {.answer = {.outcome = outcome, .text = "why"}});
  }
  void Notify(LeaseReport notice) {
    notice.token = token_;
    Answer(Last(kAwaitNotices),
           {.answer = {.outcome = Outcome::kOk}, .leases = {notice}});
  }
  Outcome OutcomeOf(uint64_t number) const {
    return answers_.at(RequestId(number)).outcome;
  }
  void Disconnect() {
    holder_.OnDisconnected(now_, holder_.chooser().active()->id, "gone");
    Turn();
    Pass(absl::Milliseconds(100));
  }
  size_t agent() const { return holder_.chooser().active()->agent; }

  FencingToken token_{65536};
  bool orders_writes_ = false;
  FastInstant now_ = FastInstant::FromNanoseconds(1'000'000'000);
  std::vector<Greeting> greetings_;
  std::set<size_t> down_;
  std::set<LinkId> silent_;
  std::map<LinkId, size_t> agents_;
  std::vector<Seen> sent_;
  std::map<RequestId, cachalot::Answer> answers_;
  NotifyHolder told_;
  std::vector<LeaseNotice> notices_;
  LeaseHolder holder_{{.agents = 2, .secret = 7}};
};

}  // namespace cachalot

#endif  // TESTS_ENGINE_HOLDER_HOLDER_FIXTURE_H_
