#include "engine/types/memory.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "engine/base/check.h"
#include "engine/types/fingerprint.h"

namespace cachalot {
namespace {

void AddPast(PastCluster next, std::vector<PastCluster>& past) {
  std::erase_if(past, [&next](const PastCluster& before) {
    return before.cluster == next.cluster;
  });
  if (past.size() == Memory::kPastMax) {
    const auto least =
        std::find_if(past.begin(), past.end(), [](const PastCluster& before) {
          return before.votes.voters.empty() && !before.is_over &&
                 !before.is_lost;
        });
    past.erase(least == past.end() ? past.begin() : least);
  }
  past.push_back(std::move(next));
}

}  // namespace

bool VotingRecord::AddId(NodeId id) {
  if (absl::c_linear_search(ids, id)) return false;
  if (ids.size() == kIdsMax) {
    const auto is_listed = [this](const NodeId& known) {
      return absl::c_linear_search(voters, known) ||
             absl::c_linear_search(outgoing, known);
    };
    const auto oldest = std::find_if_not(ids.begin(), ids.end(), is_listed);
    CHECK(oldest != ids.end());
    ids.erase(oldest);
  }
  ids.push_back(id);
  return true;
}

void VotingRecord::AddTo(Fingerprint& hash) const {
  for (const auto* list : {&ids, &voters, &outgoing}) {
    hash.Add(uint64_t{list->size()});
    for (const NodeId& id : *list) hash.Add(id);
  }
  hash.Add(last_term).Add(configured_at).Add(founders);
}

bool Memory::HasGivenUp(NodeId id) const {
  const std::vector<NodeId>& ids = votes.ids;
  return id == given_up_id ||
         (has_no_votes() && std::find(ids.begin(), ids.end(), id) != ids.end());
}

const VotingRecord* Memory::FindVotes(ClusterId where) const {
  if (where.IsNone()) return nullptr;
  if (where == cluster) return &votes;
  const PastCluster* const found = FindPast(where);
  return found == nullptr ? nullptr : &found->votes;
}

const PastCluster* Memory::FindPast(ClusterId where) const {
  const auto found = std::find_if(
      past.begin(), past.end(),
      [where](const PastCluster& before) { return before.cluster == where; });
  return found == past.end() ? nullptr : &*found;
}

bool Memory::AgreeToBirth(ClusterId birth, NodeId id, uint64_t founders) {
  CHECK(!birth.IsNone());
  // The inviter draws the cluster's id: only one that means ill repeats it.
  if (FindVotes(birth) != nullptr) return false;
  AddPast({.cluster = birth, .votes = {.ids = {id}, .founders = founders}},
          past);
  return true;
}

bool Memory::NoteId(ClusterId where, NodeId id) {
  CHECK(!where.IsNone());
  if (where == cluster) return votes.AddId(id);
  const auto known = absl::c_find_if(past, [where](const PastCluster& before) {
    return before.cluster == where;
  });
  if (known != past.end()) return known->votes.AddId(id);
  AddPast({.cluster = where, .votes = {.ids = {id}}}, past);
  return true;
}

void Memory::GoTo(ClusterId next) {
  CHECK(!next.IsNone());
  if (next != cluster) {
    const PastCluster* const known = FindPast(next);
    VotingRecord there = known == nullptr ? VotingRecord() : known->votes;
    std::erase_if(past, [next](const PastCluster& before) {
      return before.cluster == next;
    });
    if (!cluster.IsNone()) {
      AddPast({.cluster = cluster,
               .votes = std::move(votes),
               .is_over = is_over,
               .is_lost = is_lost},
              past);
    }
    cluster = next;
    votes = std::move(there);
    for (PastCluster& before : past) before.is_over &= !before.is_lost;
  }
  std::erase_if(past, [next](const PastCluster& before) {
    return before.cluster == next;
  });
  has_given_up = false;
  has_left = false;
  is_over = false;
  is_lost = false;
}

bool Memory::NoteReplaced(ClusterId predecessor) {
  for (PastCluster& before : past) {
    if (before.cluster != predecessor) continue;
    const bool is_news = !before.is_replaced();
    before.is_over = before.is_lost = true;
    return is_news;
  }
  if (past.size() == kPastMax) {
    const auto oldest = absl::c_find_if_not(
        past, [](const PastCluster& before) { return before.is_replaced(); });
    if (oldest == past.end()) return false;
    past.erase(oldest);
  }
  past.push_back({.cluster = predecessor, .is_over = true, .is_lost = true});
  return true;
}

void Memory::DeclareLost() {
  is_lost = true;
  if (!cluster.IsNone())
    AddPast({.cluster = cluster, .is_over = true, .is_lost = true}, past);
}

// A successor that has ended by itself is in nobody's way.
bool Memory::HasReplaced(ClusterId other) const {
  const PastCluster* const before = FindPast(other);
  return before != nullptr && before->is_replaced() && other != cluster &&
         (remembers_cluster() || FindPast(cluster) != nullptr);
}

void Memory::AddTo(Fingerprint& hash) const {
  hash.Add(starts).Add(cluster).Add(session_ttl_max).Add(tokens_seen);
  hash.Add(token_lead).Add(tokens_told_to);
  votes.AddTo(hash);
  hash.Add(uint64_t{past.size()});
  for (const PastCluster& before : past) {
    hash.Add(before.cluster);
    before.votes.AddTo(hash);
    hash.Add(uint64_t{before.is_over} * 2 + uint64_t{before.is_lost});
  }
  hash.Add(given_up_id);
  hash.Add(uint64_t{peers.size()});
  for (const Address& peer : peers) hash.Add(peer.ToString());
  hash.Add(uint64_t{has_given_up} * 8 + uint64_t{has_left} * 4 +
           uint64_t{is_over} * 2 + uint64_t{is_lost});
}

}  // namespace cachalot
