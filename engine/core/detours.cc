#include "engine/core/detours.h"

#include <variant>

#include "absl/algorithm/container.h"
#include "engine/types/limits.h"

namespace cachalot {
namespace {

// An empty Forward and its answer test the direct path, so they are neither.
bool IsRequestToLeader(const Message& message) {
  const auto* const forward = std::get_if<Forward>(&message);
  return forward != nullptr ? !forward->empty()
                            : std::holds_alternative<LeaveIntent>(message);
}

bool IsAnswerOfLeader(const Message& message) {
  const auto* const replies = std::get_if<Replies>(&message);
  return replies != nullptr ? !replies->empty()
                            : std::holds_alternative<Redirect>(message) ||
                                  std::holds_alternative<LeaveReply>(message);
}

}  // namespace

bool Detours::MayRelay(const Message& message) {
  return IsRequestToLeader(message) || IsAnswerOfLeader(message);
}

NodeId Detours::FindRelay(NodeId to, const Message& message) const {
  if (!relay_.IsNone() && to == leader_ && IsRequestToLeader(message))
    return relay_;
  if (peers_.empty() || !IsAnswerOfLeader(message)) return {};
  const auto peer = peers_.find(to);
  return peer == peers_.end() ? NodeId() : peer->second.relay;
}

bool Detours::Admit(SlowInstant now, const Parcel& parcel,
                    const Envelope& envelope) {
  if (peers_.size() >= limits::kMembersMax && !peers_.contains(envelope.from)) {
    peers_.erase(absl::c_min_element(peers_, [](const auto& a, const auto& b) {
      return a.second.heard < b.second.heard;
    }));
  }
  Peer& peer = peers_[envelope.from];
  const std::pair place(envelope.from_process, parcel.number);
  if (place <= peer.last) return false;
  peer.last = place;
  const bool is_request = IsRequestToLeader(envelope.message);
  if (is_request) peer.relay = parcel.relay;
  // A later answer must not make an old request look recent to FindRelayed().
  if (is_request || peer.relay.IsNone()) peer.heard = now;
  return true;
}

void Detours::NoteDirect(const Envelope& envelope) {
  if (peers_.empty() || !IsRequestToLeader(envelope.message)) return;
  const auto peer = peers_.find(envelope.from);
  if (peer != peers_.end()) peer->second.relay = NodeId();
}

std::vector<NodeId> Detours::FindRelayed(SlowInstant since) const {
  std::vector<NodeId> relayed;
  for (const auto& [id, peer] : peers_) {
    if (!peer.relay.IsNone() && peer.heard > since) relayed.push_back(id);
  }
  return relayed;
}

}  // namespace cachalot
