#include "engine/birth/loss_proof.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "absl/algorithm/container.h"
#include "engine/base/check.h"
#include "engine/consensus/quorum.h"
#include "engine/types/fingerprint.h"
#include "engine/types/limits.h"

namespace cachalot {
namespace {

// More than enough for all voters and all whom they replaced.
constexpr size_t kOthersMax = 64;
// The entry with which the first leader of a cluster writes down who founded
// it.
constexpr LogIndex kFirstEntry(1);

// So many have to end before the others are no majority.
size_t BlockingCount(size_t voters) { return voters - MajorityOf(voters) + 1; }

}  // namespace

uint64_t HashFounders(const std::vector<std::string>& founders) {
  CHECK(absl::c_is_sorted(founders));
  Fingerprint hash;
  for (const std::string& name : founders) hash.Add(name);
  return hash.value() | 1;
}

LossProof::LossProof(ClusterId cluster, std::vector<NodeId> ended,
                     absl::string_view name, std::vector<std::string> founders)
    : cluster_(cluster),
      ended_(std::move(ended)),
      name_(name),
      founders_(std::move(founders)) {}

void LossProof::Observe(NodeId id, absl::string_view name,
                        const PushPull& introduction, const VotingRecord& own) {
  if (cluster_.IsNone()) return;
  const bool is_founder = !founders_.empty() &&
                          introduction.founders == founders_ && name != name_ &&
                          absl::c_linear_search(founders_, name);
  const bool seeks_it = introduction.sought == cluster_;
  // One without any memory may have voted with others that live on.
  const bool has_ended =
      seeks_it || (introduction.is_first && introduction.ended.IsNone());
  if (is_founder && has_ended) founders_ended_.insert(std::string(name));
  if (!seeks_it) return;
  quarantine_ = std::max(quarantine_, introduction.session_ttl_max);
  if (introduction.token_base.number() <= limits::kTokenFloorMax) {
    tokens_seen_ = std::max(tokens_seen_, introduction.token_base);
  }
  if (others_.size() >= kOthersMax && !others_.contains(id) &&
      !MakeRoomFor(introduction.votes, own)) {
    return;
  }
  others_[id] = introduction.votes;
}

// After a power failure there may be thousands that never voted. Whoever tells
// something tells it again.
bool LossProof::MakeRoomFor(const VotingRecord& votes,
                            const VotingRecord& own) {
  const VotingRecord newest = FindNewest(own);
  const auto counts = [&newest](const VotingRecord& record) {
    return !record.voters.empty() ||
           absl::c_any_of(record.ids, [&newest](const NodeId& id) {
             return absl::c_linear_search(newest.voters, id) ||
                    absl::c_linear_search(newest.outgoing, id);
           });
  };
  if (!counts(votes)) return false;
  const auto idle = absl::c_find_if(
      others_, [&counts](const auto& other) { return !counts(other.second); });
  if (idle == others_.end()) return false;
  others_.erase(idle);
  return true;
}

// The configuration that is furthest in the log, by the term in which it was
// last confirmed (Raft, 5.4.1, compares logs in the same way).
const VotingRecord& LossProof::FindNewest(const VotingRecord& own) const {
  const auto standing = [](const VotingRecord& votes) {
    return std::tuple(!votes.voters.empty(), votes.last_term,
                      votes.configured_at);
  };
  const VotingRecord* newest = &own;
  for (const auto& [id, votes] : others_) {
    if (standing(votes) > standing(*newest)) newest = &votes;
  }
  return *newest;
}

bool LossProof::HasEnded(NodeId voter) const {
  return absl::c_linear_search(ended_, voter) ||
         absl::c_any_of(others_, [voter](const auto& other) {
           return absl::c_linear_search(other.second.ids, voter);
         });
}

size_t LossProof::CountEnded(const std::vector<NodeId>& voters) const {
  return static_cast<size_t>(absl::c_count_if(
      voters, [this](const NodeId& voter) { return HasEnded(voter); }));
}

// A birth that failed may be remembered by some founders only. If nobody knows
// other voters than the founders, and all founders are here, each in no
// cluster, then all its voters have ended.
bool LossProof::HaveAllFoundersEnded(const VotingRecord& own) const {
  const auto knows_founders_only = [this](const VotingRecord& votes) {
    return !votes.ids.empty() && votes.configured_at <= kFirstEntry &&
           votes.founders == HashFounders(founders_);
  };
  return !founders_.empty() && founders_ended_.size() + 1 == founders_.size() &&
         knows_founders_only(own) &&
         absl::c_all_of(others_, [&](const auto& other) {
           return knows_founders_only(other.second);
         });
}

LossProof::Standing LossProof::Find(const VotingRecord& own) const {
  Standing standing;
  if (cluster_.IsNone()) return standing;
  const VotingRecord& newest = FindNewest(own);
  standing.voters = newest.voters.size();
  for (const auto* voters : {&newest.voters, &newest.outgoing}) {
    if (voters->empty()) continue;
    const size_t ended = CountEnded(*voters);
    if (voters == &newest.voters) standing.ended = ended;
    const size_t needed = BlockingCount(voters->size());
    standing.missing =
        std::max(standing.missing, needed - std::min(needed, ended));
  }
  return standing;
}

bool LossProof::IsComplete(const VotingRecord& own) const {
  const Standing standing = Find(own);
  if (standing.voters == 0) return false;
  return standing.missing == 0 || HaveAllFoundersEnded(own);
}

bool LossProof::IsBroken(const std::vector<NodeId>& voters) const {
  return !voters.empty() && CountEnded(voters) >= BlockingCount(voters.size());
}

// During a change a leader needs both lists.
bool LossProof::IsHopeless(const Configuration& configuration) const {
  return IsBroken(IdsOf(configuration.voters)) ||
         IsBroken(IdsOf(configuration.outgoing));
}

bool LossProof::MayNeedVoteOf(NodeId self, Term last_term,
                              LogIndex configured_at) const {
  const auto is_usable_by = [&](const VotingRecord& record, NodeId voter) {
    return std::pair(record.last_term, record.configured_at) >
               std::pair(last_term, configured_at) &&
           !IsBroken(record.voters) && !IsBroken(record.outgoing) &&
           (absl::c_linear_search(record.voters, voter) ||
            absl::c_linear_search(record.outgoing, voter));
  };
  // A voter may have the configuration until it reports an unusable one.
  const auto may_be_elected = [&](NodeId voter) {
    const auto report = others_.find(voter);
    return voter != self && !HasEnded(voter) &&
           (report == others_.end() || is_usable_by(report->second, voter));
  };
  const VotingRecord none;
  const VotingRecord& newest = FindNewest(none);
  return is_usable_by(newest, self) &&
         (absl::c_any_of(newest.voters, may_be_elected) ||
          absl::c_any_of(newest.outgoing, may_be_elected));
}

}  // namespace cachalot
