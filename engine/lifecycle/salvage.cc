#include "engine/lifecycle/salvage.h"

#include <utility>

#include "absl/algorithm/container.h"
#include "absl/container/btree_map.h"
#include "absl/strings/string_view.h"
#include "engine/lifecycle/restored_jobs.h"

namespace cachalot {
namespace {

bool Includes(const KeptValues& all, const KeptValues& some) {
  const absl::btree_map<absl::string_view, absl::string_view> index(all.begin(),
                                                                    all.end());
  return absl::c_all_of(some, [&index](const KeptValue& kept) {
    const auto found = index.find(kept.first);
    return found != index.end() &&
           AreEqualOnceRestored(kept.first, kept.second, found->second);
  });
}

}  // namespace

KeptValues ValuesOf(const LockTable& table) {
  KeptValues values = table.ListValues();
  std::erase_if(
      values, [](const KeptValue& kept) { return kept.first == kRestoreKey; });
  return values;
}

void Salvage::TakeLog(const LockTable& table, Term last_term, Memory memory,
                      Backup::Use use) {
  memory.votes = {.last_term = last_term, .configured_at = table.applied()};
  Backup own = {
      .memory = std::move(memory), .values = ValuesOf(table), .use = use};
  if (pending != nullptr) {
    // The pending values go first if the log has only begun to take them, or
    // has not caught up with the cluster from which they come.
    const bool adds_nothing = Includes(pending->values, own.values);
    const bool has_erased = table.ListValues().size() < table.restore().taken;
    if (pending->memory.cluster == own.memory.cluster
            ? !own.log_end().Supersedes(pending->log_end())
            : adds_nothing && !has_erased) {
      if (use == Backup::Use::kOrdered) pending->use = use;
      if (!adds_nothing) orphans.push_back(std::move(own));
      return;
    }
    // Even if the log has them all: its end may not be committed.
    if (!pending->values.empty()) orphans.push_back(std::move(*pending));
    pending.reset();
  }
  // An operator's source keeps all others out, even if it is empty.
  if (!own.values.empty() || use == Backup::Use::kOrdered)
    pending.Make() = std::move(own);
}

void Salvage::Settle(const LockTable& table) {
  if (!Includes(table.ListValues(), pending->values))
    orphans.push_back(std::move(*pending));
  pending.reset();
}

}  // namespace cachalot
