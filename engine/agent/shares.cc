#include "engine/agent/shares.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/base/check.h"

namespace cachalot {

namespace {

struct ResourceWords {
  const char* name;  // LimitUse::name
  const char* units;
  const char* remedy;
};

constexpr char kRaiseDescriptors[] =
    "use fewer connections, or raise the agent's limit of open files "
    "(LimitNOFILE, ulimit -n)";
constexpr char kRetryLater[] = "retry when some have been answered";

constexpr std::array<ResourceWords, Shares::kResources> kResourceWords = {{
    {"local_connections", "local connections", kRaiseDescriptors},
    {"remote_connections", "remote connections", kRaiseDescriptors},
    {"client_acquires", "pending acquires", kRetryLater},
    {"client_unshared_locks", "locks", "release some, or use another agent"},
    {"client_watches", "watches", "watch a prefix instead of many keys"},
    {"client_renewals", "pending renewals, writes and releases", kRetryLater},
    {"client_reads", "pending reads", kRetryLater},
    {"client_tries", "acquires that may not wait", kRetryLater},
    {"client_attached_locks", "locks on shared leases", "use another agent"},
}};

}  // namespace

Shares::Shares(const AgentLimits& limits)
    : shares_{FairShare(limits.local_connections),
              FairShare(limits.remote_connections),
              FairShare(limits.acquires),
              FairShare(limits.locks),
              FairShare(limits.watches),
              FairShare(limits.upkeep),
              FairShare(limits.reads),
              FairShare(limits.tries()),
              FairShare(limits.attached)},
      limits_owners_(limits.locks_per_owner < limits.locks + limits.attached) {}

Answer Shares::Refuse(FastInstant now, const ClientIdentity& client,
                      absl::string_view description, Resource resource) {
  if (client.is_embedder)
    return {.outcome = Outcome::kBusy, .text = ExplainToEmbedder(resource)};
  std::string why = Explain(resource, client.caller);
  refusals_ = {.count = refusals_.count + 1,
               .last_at = now,
               .resource = resource,
               .last = absl::StrCat(description, ": ", why)};
  return {.outcome = Outcome::kBusy, .text = std::move(why)};
}

void Shares::CountOwner(const std::string& key, const std::string& owner,
                        int change) {
  if (!limits_owners_ || IsAnchor(key)) return;
  size_t& count = owners_[owner];
  count = change > 0 ? count + 1 : count - 1;
  if (count == 0) owners_.erase(owner);
}

size_t Shares::CountOwned(const std::string& owner) const {
  const auto found = owners_.find(owner);
  return found == owners_.end() ? 0 : found->second;
}

void Shares::CheckOwners(const std::map<std::string, size_t>& recounted) const {
  if (!limits_owners_) return;
  CHECK(owners_.size() == recounted.size());
  for (const auto& [owner, count] : recounted)
    CHECK(owners_.at(owner) == count) << owner;
}

std::string Shares::Explain(Resource resource, uint64_t caller) const {
  const FairShare& share = shares_[static_cast<size_t>(resource)];
  const ResourceWords& words = kResourceWords[static_cast<size_t>(resource)];
  const size_t own = share.UsedBy(caller);
  if (own == 0) {
    return absl::StrCat("the agent is full: all of its ", share.capacity(), " ",
                        words.units, " are in use; ", words.remedy);
  }
  return absl::StrCat("this client has ", own, " of the agent's ",
                      share.capacity(), " ", words.units,
                      ", and the rest is reserved for other clients; ",
                      words.remedy);
}

std::string Shares::ExplainToEmbedder(Resource resource) const {
  const auto place = static_cast<size_t>(resource);
  return absl::StrCat(
      "this process cannot have more than ", shares_[place].capacity(), " ",
      kResourceWords[place].units, "; ", kResourceWords[place].remedy);
}

std::vector<LimitUse> Shares::List(size_t anchors) const {
  const FairShare& alone = (*this)[Resource::kLocks];
  const FairShare& attached = (*this)[Resource::kAttached];
  std::vector<LimitUse> uses = {{"client_locks",
                                 alone.used() + attached.used() - anchors,
                                 alone.capacity() + attached.capacity()}};
  for (size_t i = 0; i < shares_.size(); ++i) {
    if (shares_[i].capacity() == 0) continue;
    uses.push_back(
        {kResourceWords[i].name, shares_[i].used(), shares_[i].capacity()});
  }
  return uses;
}

}  // namespace cachalot
