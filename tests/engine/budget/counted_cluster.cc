#include "tests/engine/budget/counted_cluster.h"

#include <algorithm>
#include <string>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "engine/base/check.h"
#include "engine/base/overloaded.h"
#include "tests/engine/budget/allocations.h"

namespace cachalot {
namespace {

constexpr uint8_t kMembers = 3;
constexpr absl::Duration kTurn = absl::Microseconds(20);
constexpr int kTurnsMax = 100'000;

Address AddressOf(uint8_t member) {
  return Address::V4(10, 0, 0, member, 7946);
}

}  // namespace

CountedCluster::CountedCluster() {
  for (uint8_t i = 1; i <= kMembers; ++i) {
    NodeOptions options;
    options.seed = i;
    options.name = absl::StrCat("member-", int{i});
    options.address = AddressOf(i);
    options.bootstrap = i == 1;
    if (i > 1) options.seeds = {AddressOf(1)};
    members_.push_back({Node::Create(std::move(options), now_).value()});
  }
  const auto is_ready = [](const Member& member) {
    const Consensus& consensus = member.node.consensus();
    return member.node.client().has_session() &&
           consensus.configuration_settled() &&
           consensus.configuration().voters.size() == kMembers;
  };
  for (int i = 0; !std::ranges::all_of(members_, is_ready); ++i) {
    CHECK(i < kTurnsMax) << "the members do not become voters";
    now_ = {now_.slow + absl::Milliseconds(1),
            now_.fast + absl::Milliseconds(1)};
    TakeTurns();
  }
  CHECK(members_.front().node.consensus().leads());
}

CountedCluster::Costs CountedCluster::RunPairs(size_t clients, size_t rounds) {
  total_ = {};
  const SharedBytes client("alice@host pid 12345");
  for (size_t round = 0; round < rounds; ++round) {
    std::vector<Request> requests;
    for (size_t i = 0; i < clients; ++i) {
      // NOLINTNEXTLINE(performance-inefficient-vector-operation)
      requests.emplace_back(AcquireRequest{.key = absl::StrCat("key-", i),
                                           .ttl = absl::Minutes(1),
                                           .client = client});
    }
    const std::vector<FencingToken> tokens = Ask(std::exchange(requests, {}));
    for (size_t i = 0; i < clients; ++i) {
      requests.emplace_back(
          ReleaseRequest{.key = absl::StrCat("key-", i), .token = tokens[i]});
    }
    Ask(std::move(requests));
  }
  const auto pairs = static_cast<double>(clients * rounds);
  return {total_.allocations / pairs, total_.messages / pairs,
          total_.bytes / pairs};
}

std::vector<FencingToken> CountedCluster::Ask(std::vector<Request> requests) {
  const uint64_t first = last_request_ + 1;
  for (size_t i = 0; i < requests.size(); ++i) {
    members_[i % kMembers].inbox.emplace_back(
        RequestSubmitted{RequestId(++last_request_), std::move(requests[i])});
  }
  for (int i = 0; answers_.size() < requests.size(); ++i) {
    CHECK(i < kTurnsMax) << "a request is not answered";
    TakeTurns();
  }
  std::vector<FencingToken> tokens(requests.size());
  for (const auto& [request, answer] : answers_) {
    CHECK(answer.outcome == Outcome::kOk) << answer.text;
    tokens.at(request.value() - first) = answer.token;
  }
  answers_.clear();
  return tokens;
}

void CountedCluster::TakeTurns() {
  now_ = {now_.slow + kTurn, now_.fast + kTurn};
  for (Member& member : members_) {
    if (member.node.NextDeadline().IsDue(now_))
      member.inbox.emplace_back(TimeAdvanced());
    while (!member.inbox.empty()) {
      for (const Event& event : std::exchange(member.inbox, {}))
        Step(member, event);
      Step(member, TurnEnded());
    }
  }
}

void CountedCluster::Step(Member& member, const Event& event) {
  const uint64_t before = CountAllocations();
  Actions actions = member.node.Step(now_, event, std::move(member.spare));
  total_.allocations += static_cast<double>(CountAllocations() - before);
  const Address& from = member.node.options().address;
  const auto send = [this](const Address& to, auto received) {
    ++total_.messages;
    total_.bytes += static_cast<double>(received.bytes.size());
    members_.at(to.ip.back() - 1u).inbox.emplace_back(std::move(received));
  };
  for (Action& action : actions) {
    std::visit(
        Overloaded{
            [&](SendDatagram& it) {
              send(it.to, DatagramReceived{from, std::move(it.bytes)});
            },
            [&](SendFrame& it) {
              send(it.to, FrameReceived{from, std::move(it.bytes)});
            },
            [&](AnswerFrame& it) {
              send(it.to, FrameReceived{from, std::move(it.bytes)});
            },
            [&](SaveState& it) {
              member.inbox.emplace_back(StateSaved{it.save});
            },
            [&](AnswerRequest& it) { answers_.push_back(std::move(it)); },
            [](auto&) {}},
        action);
  }
  member.spare = std::move(actions);
}

}  // namespace cachalot
