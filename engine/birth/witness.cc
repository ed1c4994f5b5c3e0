#include "engine/birth/witness.h"

#include <algorithm>

#include "absl/algorithm/container.h"
#include "engine/types/limits.h"

namespace cachalot {
namespace {

// Whether `process`, which began with `found`, lacks something of `latest`.
bool IsOutdated(uint64_t process, Promised found, const Witnessed& latest) {
  if (process == latest.process) return false;
  return process >> 16 <= latest.process >> 16 || found < latest.promised;
}

}  // namespace

Witness::Witness(uint64_t process, Promised found,
                 const std::vector<Witnessed>& witnessed)
    : process_(process),
      found_(found),
      saved_(found),
      others_saved_(witnessed) {
  for (const Witnessed& other : witnessed) others_[other.id] = other;
}

void Witness::StartOver() {
  Witness next;
  next.others_ = std::move(others_);
  *this = std::move(next);
}

void Witness::Stamp(Envelope& envelope) const {
  envelope.from_process = process_;
  envelope.from_found = found_;
  envelope.from_promised = saved_;
  const auto known = others_.find(envelope.to);
  if (known == others_.end()) return;
  envelope.to_process = known->second.process;
  envelope.to_promised = known->second.promised;
}

bool Witness::IsFromNextProcess(const Envelope& envelope) const {
  const auto known = others_.find(envelope.from);
  const Witnessed latest = known == others_.end() ? Witnessed() : known->second;
  return envelope.from_process != latest.process &&
         !IsOutdated(envelope.from_process, envelope.from_found, latest);
}

Witness::Verdict Witness::Hear(const Envelope& envelope,
                               absl::FunctionRef<bool(NodeId)> is_member) {
  const Witnessed self = {envelope.to, envelope.to_process,
                          envelope.to_promised};
  const Witnessed sender = {envelope.from, envelope.from_process,
                            envelope.from_promised};
  const auto known = others_.find(sender.id);
  if (known != others_.end() &&
      IsOutdated(sender.process, envelope.from_found, known->second)) {
    return Verdict::kSenderIsOutdated;
  }
  if (IsOutdated(process_, found_, self)) return Verdict::kReceiverIsOutdated;
  if (known != others_.end()) {
    Witnessed& latest = known->second;
    latest.process = sender.process;
    // The end of a broken stream may arrive after the next one has begun.
    latest.promised = std::max(latest.promised, sender.promised);
  } else if (sender != Witnessed{.id = sender.id}) {
    if (others_.size() >= limits::kMembersMax) {
      absl::erase_if(
          others_, [&](const auto& other) { return !is_member(other.first); });
    }
    others_.emplace(sender.id, sender);
  }
  // A frame to whoever listens says nothing about this id.
  if (!self.id.IsNone()) {
    std::erase_if(awaited_,
                  [&](const Voter& voter) { return voter.id == sender.id; });
  }
  return Verdict::kCurrent;
}

std::vector<Witnessed> Witness::NoteOrdered(
    SaveId save, Promised promised, const Configuration& configuration) {
  if (promised > (ordered_.empty() ? saved_ : ordered_.back().second)) {
    ordered_.emplace_back(save, promised);
  }
  std::vector<Witnessed> voters;
  for (const auto* list : {&configuration.voters, &configuration.outgoing}) {
    for (const Voter& voter : *list) {
      const auto known = others_.find(voter.id);
      if (known != others_.end() &&
          !absl::c_linear_search(voters, known->second)) {
        voters.push_back(known->second);
      }
    }
  }
  if (voters == others_saved_) return {};
  others_saved_ = voters;
  return voters;
}

void Witness::NoteSaved(SaveId save) {
  while (!ordered_.empty() && ordered_.front().first <= save) {
    saved_ = ordered_.front().second;
    ordered_.pop_front();
  }
}

void Witness::Await(std::vector<Voter> voters) { awaited_ = std::move(voters); }

std::vector<Voter> Witness::TakeUnasked(SlowInstant now,
                                        absl::Duration patience) {
  if (awaited_.empty() || awaited_until_ != SlowInstant::Never()) return {};
  awaited_until_ = now + patience;
  return awaited_;
}

void Witness::NoteAbsent(const Address& address) {
  std::erase_if(awaited_,
                [&](const Voter& voter) { return voter.address == address; });
}

}  // namespace cachalot
