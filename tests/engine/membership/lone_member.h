#ifndef TESTS_ENGINE_MEMBERSHIP_LONE_MEMBER_H_
#define TESTS_ENGINE_MEMBERSHIP_LONE_MEMBER_H_

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "engine/base/random.h"
#include "engine/membership/membership.h"
#include "engine/membership/probe.h"
#include "engine/types/address.h"
#include "engine/types/ids.h"
#include "engine/types/instant.h"
#include "engine/types/member.h"
#include "engine/types/observer.h"
#include "engine/types/options.h"
#include "engine/wire/message.h"
#include "engine/wire/outbox.h"
#include "gtest/gtest.h"

namespace cachalot {

// The Membership of member 1. The test plays the other members and the clock.
class LoneMemberTest : public testing::Test, protected Observer {
 protected:
  using Channel = Outgoing::Channel;

  static constexpr MemberState kAlive = MemberState::kAlive;
  static constexpr MemberState kSuspect = MemberState::kSuspect;
  static constexpr MemberState kFailed = MemberState::kFailed;
  static constexpr MemberState kLeft = MemberState::kLeft;

  static NodeId Id(uint64_t number) { return {.high = 0, .low = number}; }

  static Address AddressOf(uint64_t number) {
    const auto high = static_cast<uint8_t>(number >> 8);
    return Address::V4(10, 0, high, static_cast<uint8_t>(number), 7946);
  }

  static MemberFact Fact(uint64_t number, MemberState state,
                         uint64_t incarnation = 0) {
    return {.id = Id(number),
            .address = AddressOf(number),
            .name = absl::StrCat("n", number),
            .incarnation = incarnation,
            .state = state};
  }

  // The messages of one kind among `sends`, with where they go.
  template <typename Kind>
  static std::vector<std::pair<Outgoing, Kind>> Only(
      const std::vector<Outgoing>& sends) {
    std::vector<std::pair<Outgoing, Kind>> found;
    for (const Outgoing& send : sends) {
      const Kind* message = std::get_if<Kind>(&send.message);
      if (message != nullptr) found.emplace_back(send, *message);
    }
    return found;
  }

  LoneMemberTest() : member_(Make({})) {}

  Membership Make(std::vector<Address> seeds) {
    return Membership(options_, Id(1), AddressOf(1), "n1", std::move(seeds),
                      Random(7), now_, this);
  }

  std::vector<Outgoing> Hear(uint64_t from, const MembershipMessage& message) {
    Outbox out;
    // On the channel that honest members choose.
    const auto* ping = std::get_if<Ping>(&message);
    const bool on_stream = std::holds_alternative<PushPull>(message) ||
                           (ping != nullptr && IsOnStream(ping->probe));
    const Origin origin = {.source = AddressOf(from),
                           .claimed = AddressOf(from),
                           .on_stream = on_stream};
    member_.Receive(now_, Id(from), origin, message, out);
    member_.CheckInvariants();
    EXPECT_GT(member_.NextDeadline(), now_);
    return out.sends;
  }

  std::vector<Outgoing> HearFacts(uint64_t from,
                                  std::vector<MemberFact> facts) {
    return Hear(from, Gossip{.facts = std::move(facts)});
  }

  // Runs the timers for `time` and returns what was sent.
  std::vector<Outgoing> Wait(absl::Duration time) {
    Outbox out;
    const SlowInstant end = now_ + time;
    while (member_.NextDeadline() <= end) {
      now_ = member_.NextDeadline();
      member_.FireTimers(now_, out);
      member_.CheckInvariants();
      EXPECT_GT(member_.NextDeadline(), now_);
    }
    now_ = end;
    return out.sends;
  }

  std::vector<Outgoing> WaitForTimer() {
    return Wait(member_.NextDeadline() - now_);
  }

  // As Wait(), but all members except `silent` answer pings and help to probe.
  std::vector<Outgoing> WaitAnswering(absl::Duration time,
                                      uint64_t silent = 0) {
    std::vector<Outgoing> sends;
    const SlowInstant end = now_ + time;
    while (member_.NextDeadline() <= end) {
      for (const Outgoing& send : WaitForTimer()) {
        sends.push_back(send);
        if (send.to == Id(silent)) continue;
        if (const auto* ping = std::get_if<Ping>(&send.message))
          Hear(send.to.low, Ack{.probe = ping->probe});
        if (const auto* request = std::get_if<PingRequest>(&send.message))
          Hear(send.to.low, Nack{.probe = request->probe});
      }
    }
    now_ = end;
    return sends;
  }

  // Fires the timers although none is due, as Node may.
  std::vector<Outgoing> FireEarly() {
    Outbox out;
    member_.FireTimers(now_, out);
    return out.sends;
  }

  // A member shows that it exists.
  void Prove(uint64_t number) {
    Hear(number, Ping{.probe = kStreamBit, .facts = {Fact(number, kAlive)}});
  }
  // The members from 2 to `last` do so.
  void ProveUpTo(uint64_t last) {
    for (uint64_t number = 2; number <= last; ++number) Prove(number);
  }
  bool IsProven(uint64_t number) const {
    return member_.ProvenSince(Id(number)) != SlowInstant::Never();
  }

  std::optional<MemberState> Belief(uint64_t number) const {
    const auto found = member_.others().find(Id(number));
    if (found == member_.others().end()) return std::nullopt;
    return found->second.state;
  }

  bool WasNoted(absl::string_view note) const {
    return std::ranges::contains(notes_, note);
  }

  template <typename Kind>
  std::vector<Kind> Observed() const {
    std::vector<Kind> found;
    for (const Observation& event : events_) {
      if (const auto* one = std::get_if<Kind>(&event)) found.push_back(*one);
    }
    return found;
  }

  void Observe(const Observation& event) override { events_.push_back(event); }
  void Note(absl::string_view decision) override {
    notes_.emplace_back(decision);
  }

  MembershipOptions options_ = {.reap_after = absl::Minutes(5)};
  std::vector<std::string> notes_;
  std::vector<Observation> events_;
  SlowInstant now_ = SlowInstant::FromNanoseconds(1'000'000'000);
  Membership member_;
};

}  // namespace cachalot

#endif  // TESTS_ENGINE_MEMBERSHIP_LONE_MEMBER_H_
