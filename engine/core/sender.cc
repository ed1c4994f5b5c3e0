#include "engine/core/sender.h"

#include <algorithm>
#include <iterator>
#include <string>
#include <utility>
#include <variant>

#include "absl/types/span.h"
#include "engine/base/check.h"
#include "engine/wire/parcel.h"

namespace cachalot {
namespace {

// Whether `later` says all that `earlier` does: both accept entries of one
// leader, and wait for the same save.
bool SaysAllOf(const Outgoing& later, const Outgoing& earlier) {
  const auto* reply = std::get_if<AppendReply>(&later.message);
  const auto* before = std::get_if<AppendReply>(&earlier.message);
  return reply != nullptr && before != nullptr && later.to == earlier.to &&
         later.after == earlier.after && reply->accepted && before->accepted &&
         reply->term == before->term && reply->index >= before->index &&
         reply->read_round >= before->read_round;
}

}  // namespace

void Sender::Emit(NodeCore& core, const Witness& witness, Actions& actions) {
  for (Outgoing& outgoing : core.out.sends) {
    if (outgoing.after > core.consensus.saved()) {
      // A disk that hangs withholds the first answer and the last, not one for
      // each heartbeat.
      if (withheld_.size() > 1 && SaysAllOf(outgoing, withheld_.back()) &&
          SaysAllOf(withheld_.back(), *std::prev(withheld_.end(), 2))) {
        withheld_.pop_back();
      }
      withheld_.push_back(std::move(outgoing));
    } else {
      Send(core, witness, actions, std::move(outgoing));
    }
  }
  core.out.sends.clear();
}

void Sender::Release(NodeCore& core, const Witness& witness, Actions& actions,
                     SaveId save) {
  auto next = withheld_.begin();
  for (; next != withheld_.end() && next->after <= save; ++next) {
    Send(core, witness, actions, std::move(*next));
  }
  withheld_.erase(withheld_.begin(), next);
}

void Sender::Send(NodeCore& core, const Witness& witness, Actions& actions,
                  Outgoing&& outgoing) {
  const NodeId relay = core.detours.FindRelay(outgoing.to, outgoing.message);
  Address address = outgoing.address;
  if (address.IsNone() || !relay.IsNone()) {
    address = core.AddressOf(relay.IsNone() ? outgoing.to : relay)
                  .value_or(Address());
  }
  if (address.IsNone()) {
    ++core.stats.unroutable;
    return;
  }
  if (auto* list = std::get_if<PushPull>(&outgoing.message)) {
    list->cluster_name = core.options.cluster;
    list->predecessors = core.predecessors;
    list->offered = core.offered;
    list->claim = core.claim;
    list->is_newcomer = list->is_led && core.MayBeNewcomer();
    list->has_opened = list->is_led && !core.IsClosed();
  }
  Envelope envelope{.cluster_name = cluster_name_,
                    .cluster = core.identity.cluster,
                    .from = core.id(),
                    .to = outgoing.to,
                    .from_address = core.options.address,
                    .profile = core.profile,
                    .message = std::move(outgoing.message)};
  // With these fields, a PingRequest would exceed kEnvelopeBytesMax.
  if (IsRoutine(envelope.message) ||
      std::holds_alternative<PingRequest>(envelope.message)) {
    envelope.profile.release = 0;
  } else if (core.token_lead != 0) {
    envelope.token_clock =
        FencingToken(std::min(core.WallClock(core.now.fast) + core.token_lead,
                              limits::kTokenFloorMax));
  }
  // No member is sent a log that it cannot apply (engine/membership/README.md,
  // R13).
  if (std::holds_alternative<Append>(envelope.message) ||
      std::holds_alternative<SnapshotChunk>(envelope.message)) {
    envelope.needs = core.consensus.configuration().features;
  }
  if (std::holds_alternative<Append>(envelope.message)) {
    const absl::Span<const NodeId> failing = core.roster.FailingBy(core.id());
    envelope.failing.assign(failing.begin(), failing.end());
    const absl::Span<const NodeId> disks =
        core.roster.DiskProblemsBy(core.id());
    envelope.disk_problems.assign(disks.begin(), disks.end());
  }
  if (std::holds_alternative<AppendReply>(envelope.message) &&
      core.consensus.IsVoter(core.id()) &&
      core.voter_clocks.TakeDueReport(core.now.fast, outgoing.to)) {
    envelope.wall_clock = core.WallClock(core.now.fast);
  }
  envelope.profile.keeps_log &= !envelope.profile.may_vanish;
  if (outgoing.channel == Outgoing::Channel::kDatagram) {
    envelope.profile.may_vanish = false;
    envelope.profile.zone.clear();
    envelope.profile.has_disk_problem = false;
  } else {
    witness.Stamp(envelope);
  }
  std::string bytes = Encode(envelope);
  if (!relay.IsNone()) {
    bytes = EncodeParcel({.relay = relay,
                          .number = core.detours.NextNumber(),
                          .message = bytes});
  }
  switch (outgoing.channel) {
    case Outgoing::Channel::kDatagram:
      actions.push_back(SendDatagram{.to = address, .bytes = std::move(bytes)});
      return;
    case Outgoing::Channel::kStream:
      actions.push_back(SendFrame{.to = address, .bytes = std::move(bytes)});
      return;
    case Outgoing::Channel::kSameStream:
      actions.push_back(AnswerFrame{.to = address, .bytes = std::move(bytes)});
      return;
  }
}

void Sender::CheckInvariants(const NodeCore& core) const {
  for (const Outgoing& outgoing : withheld_) {
    CHECK(outgoing.after > core.consensus.saved());
  }
}

}  // namespace cachalot
