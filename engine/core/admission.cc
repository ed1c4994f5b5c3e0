#include "engine/core/admission.h"

#include <cstddef>
#include <type_traits>
#include <utility>
#include <variant>

#include "absl/algorithm/container.h"
#include "absl/time/time.h"
#include "engine/wire/outbox.h"

namespace cachalot {
namespace {

constexpr absl::Duration JoinAskInterval() { return absl::Milliseconds(200); }
// Each answer to a stranger is a whole list of members, so answers are limited
// to so many in a period.
constexpr absl::Duration IntroductionsPeriod() { return absl::Seconds(1); }
constexpr int kIntroductionsMax = 256;
// Whose other names are told of.
constexpr size_t kOtherNamesMax = 64;

template <typename Messages>
bool IsOneOf(const Message& message) {
  return std::visit(
      [](const auto& m) {
        return std::is_constructible_v<Messages, decltype(m)>;
      },
      message);
}

// engine/README.md, D6.
bool SpeaksForItself(const Speaker& speaker, const Envelope& envelope) {
  if (envelope.from.low != speaker.id_mark) return false;
  const auto is_true = [&](const MemberFact& fact) {
    return fact.id.low != speaker.id_mark || fact.name.empty() ||
           fact.name == speaker.name;
  };
  if (const auto* const forward = std::get_if<Forward>(&envelope.message)) {
    return absl::c_all_of(forward->commands, [&](const LockCommand& command) {
      const auto* const open = std::get_if<OpenSession>(&command);
      return open == nullptr || open->name == speaker.name;
    });
  }
  return std::visit(
      [&](const auto& message) {
        if constexpr (requires { message.facts; }) {
          return absl::c_all_of(message.facts, is_true);
        }
        const auto* const list = std::get_if<PushPull>(&envelope.message);
        return list == nullptr || absl::c_all_of(list->members, is_true);
      },
      envelope.message);
}

}  // namespace

void SendBack(NodeCore& core, NodeId to, const Origin& origin, PushPull list) {
  core.out.Send({.to = to,
                 .address = origin.source,
                 .channel = Outgoing::Channel::kSameStream,
                 .message = std::move(list)});
}

void SendAppendRepliesBack(NodeCore& core, const Origin& origin) {
  // Keep-alives show that this node can open a stream, which its votes need.
  const bool reaches_leader = core.now.fast < core.client.session_belief_end();
  if (!origin.on_stream || !reaches_leader) return;
  for (Outgoing& outgoing : core.out.sends) {
    if (!std::holds_alternative<AppendReply>(outgoing.message)) continue;
    outgoing.address = origin.source;
    outgoing.channel = Outgoing::Channel::kSameStream;
  }
}

Admission::Verdict Admission::Classify(NodeCore& core, const Envelope& envelope,
                                       const Speaker& speaker, Origin& origin) {
  if (speaker.id_mark != 0 && !SpeaksForItself(speaker, envelope)) {
    ++core.stats.impersonations;
    return Verdict::kDropped;
  }
  origin.claimed = envelope.from_address;
  origin.is_local = core.IsOfThisMachine(origin.source);
  if (envelope.cluster_name != cluster_name_) {
    RefuseOtherName(core, envelope, origin);
    return Verdict::kDropped;
  }
  if (!origin.claimed.IsNone() && !origin.MayName(origin.claimed)) {
    RefuseAddress(core, envelope, origin);
    return Verdict::kDropped;
  }
  if (envelope.from == core.id() || envelope.from.IsNone()) {
    ++core.stats.misaddressed;
    return origin.on_stream && envelope.from == core.id() ? Verdict::kOwnId
                                                          : Verdict::kDropped;
  }
  const bool is_list = std::holds_alternative<PushPull>(envelope.message);
  // The source of a datagram may be forged, and the answer would be many times
  // as long as the question.
  if (is_list && !origin.on_stream) {
    ++core.stats.lists_in_datagrams;
    return Verdict::kDropped;
  }
  if (envelope.cluster.IsNone()) {
    return AdmitWithoutCluster(core, envelope, origin);
  }
  if (envelope.cluster != core.identity.cluster) {
    return core.identity.cluster.IsNone() ? Verdict::kClusterToJoin
                                          : Verdict::kOtherCluster;
  }
  if (envelope.to == core.id() || (envelope.to.IsNone() && is_list)) {
    return Verdict::kMember;
  }
  ++core.stats.misaddressed;
  return Verdict::kDropped;
}

Admission::Verdict Admission::AdmitWithoutCluster(NodeCore& core,
                                                  const Envelope& envelope,
                                                  const Origin& origin) {
  const auto* list = std::get_if<PushPull>(&envelope.message);
  const bool names_us = envelope.to == core.id();
  const bool introduces = list != nullptr && (envelope.to.IsNone() || names_us);
  if (!core.identity.cluster.IsNone() || !names_us) {
    if (introduces) {
      if (names_us && list->is_reply) return Verdict::kFormerMember;
      AnswerStranger(core, envelope.from, origin, core.membership.WholeList());
    } else {
      ++core.stats.strangers;
    }
    return Verdict::kDropped;
  }
  // Two nodes without a cluster exchange nothing but messages of membership and
  // of births.
  if (!IsOneOf<MembershipMessage>(envelope.message) &&
      !IsOneOf<BirthMessage>(envelope.message)) {
    ++core.stats.strangers;
    return Verdict::kDropped;
  }
  return Verdict::kSeeker;
}

// The sender is on another machine and says that it listens at a loopback
// address. It can reach us, but what we sent to that address would reach a
// process on our own machine.
void Admission::RefuseAddress(NodeCore& core, const Envelope& envelope,
                              const Origin& origin) {
  ++core.stats.misadvertised;
  core.Observe([&] {
    AddressRefused refused = {.id = envelope.from,
                              .address = origin.claimed,
                              .reported_by = envelope.from,
                              .source = origin.source};
    if (const auto* list = std::get_if<PushPull>(&envelope.message)) {
      for (const MemberFact& fact : list->members) {
        if (fact.id == envelope.from) refused.name = fact.name;
      }
    }
    return refused;
  });
}

// This process is a seed of one whose cluster has another name, or the other
// way round. Nothing of what it says is taken in. It is answered with our name
// and nothing else, so that its operator, too, reads why they do not meet.
void Admission::RefuseOtherName(NodeCore& core, const Envelope& envelope,
                                const Origin& origin) {
  ++core.stats.other_name;
  const auto* list = std::get_if<PushPull>(&envelope.message);
  if (list == nullptr || !origin.on_stream) return;
  const Address source = origin.SourceListener();
  const bool is_told = other_names_.contains(source);
  if (!is_told && other_names_.size() < kOtherNamesMax) {
    other_names_.insert(source);
    core.Observe([&] {
      return OtherNameMet{source, list->cluster_name, core.options.cluster};
    });
  }
  if (list->is_reply) return;
  AnswerStranger(core, envelope.from, origin, PushPull{.is_reply = true});
}

void Admission::AnswerStranger(NodeCore& core, NodeId stranger,
                               const Origin& origin, PushPull answer) {
  if (core.now.slow - introductions_since_ >= IntroductionsPeriod()) {
    introductions_since_ = core.now.slow;
    introductions_ = 0;
  }
  if (introductions_ >= kIntroductionsMax) {
    ++core.stats.strangers;
    return;
  }
  ++introductions_;
  SendBack(core, stranger, origin, std::move(answer));
}

bool Admission::TakeTurnToAsk(SlowInstant now) {
  if (next_join_ask_ > now) return false;
  next_join_ask_ = now + JoinAskInterval();
  return true;
}

void Admission::AskToJoin(NodeCore& core, const Origin& origin) {
  if (origin.claimed.IsNone() || !TakeTurnToAsk(core.now.slow)) return;
  PushPull introduction{.is_join = true};
  introduction.members.push_back(core.membership.self());
  if (origin.on_stream) {
    SendBack(core, NodeId(), origin, std::move(introduction));
  } else {
    core.out.Send({.address = origin.SourceListener(),
                   .message = std::move(introduction)});
  }
}

}  // namespace cachalot
