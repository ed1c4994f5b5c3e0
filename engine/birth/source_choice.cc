#include "engine/birth/source_choice.h"

#include <cstdint>
#include <string>

#include "absl/algorithm/container.h"

namespace cachalot {
namespace {

// Only an operator's backup has no position.
bool IsOrdered(const ValueOffer& offer) {
  return !offer.end.cluster.IsNone() &&
         (offer.is_ordered || offer.end.index == LogIndex());
}

// Tokens follow the wall clock, so they order backups and unrelated logs.
bool IsLater(const ValueOffer& first, const ValueOffer& second) {
  if (first.Supersedes(second.end)) return true;
  return !second.Supersedes(first.end) && first.tokens > second.tokens;
}

}  // namespace

SourceChoice ChooseSource(
    const absl::btree_map<std::string, ValueOffer>& offers) {
  const bool has_order = absl::c_any_of(
      offers, [](const auto& offer) { return IsOrdered(offer.second); });
  SourceChoice choice = {.is_ordered = has_order};
  const ValueOffer* best = nullptr;
  for (const auto& [founder, offer] : offers) {
    if (offer.end.cluster.IsNone() || IsOrdered(offer) != has_order) continue;
    choice.founders.push_back(founder);
    if (best != nullptr && !IsLater(offer, *best)) continue;
    best = &offer;
    choice.latest = founder;
  }
  if (best == nullptr) return choice;
  if (!best->is_empty) choice.source = best->source;
  for (const std::string& founder : choice.founders) {
    const ValueOffer& offer = offers.at(founder);
    if (offer.checksum == best->checksum) continue;
    choice.is_contested = true;
    if (!IsLater(*best, offer)) choice.latest.clear();
  }
  return choice;
}

}  // namespace cachalot
