#include "engine/locks/key_index.h"

#include <algorithm>
#include <utility>

#include "absl/container/flat_hash_set.h"
#include "engine/base/check.h"

namespace cachalot {
namespace {

constexpr size_t kDivideIndexAt = 4096;
constexpr size_t kIndexParts = 256;
// A part with fewer cells is kept sparse: that takes 4 MiB at most in all, and
// most probes then end at their first cell.
constexpr size_t kSparseCellsMax = 2048;

}  // namespace

uint32_t KeyIndex::HashOf(absl::string_view key) {
  const size_t hash = absl::flat_hash_set<absl::string_view>::hasher()(key);
  return std::max(static_cast<uint32_t>(hash), uint32_t{1});
}

void KeyIndex::Add(uint32_t hash, LockSlot slot) {
  if (parts_.empty()) parts_.emplace_back();
  if (++size_ == kDivideIndexAt && parts_.size() == 1) Divide();
  parts_[PartOf(hash)].Add({hash, slot});
}

// Knuth, TAOCP 6.4, algorithm R: no free cell may be left between a cell and
// the place at which the search for it begins.
void KeyIndex::Remove(uint32_t hash, LockSlot slot) {
  Part& part = parts_[PartOf(hash)];
  std::vector<Cell>& cells = part.cells;
  size_t gap = part.Wrap(hash);
  while (cells[gap].hash != hash || cells[gap].slot != slot) {
    CHECK(cells[gap].hash != 0) << "the lock is not in the index";
    gap = part.Wrap(gap + 1);
  }
  for (size_t i = part.Wrap(gap + 1); cells[i].hash != 0;
       i = part.Wrap(i + 1)) {
    if (part.Wrap(i - cells[i].hash) < part.Wrap(i - gap)) continue;
    cells[gap] = cells[i];
    gap = i;
  }
  cells[gap] = Cell();
  --part.used;
  --size_;
}

void KeyIndex::Divide() {
  const Part whole = std::move(parts_.front());
  parts_.assign(kIndexParts, Part());
  for (const Cell& cell : whole.cells) {
    if (cell.hash != 0) parts_[PartOf(cell.hash)].Add(cell);
  }
}

void KeyIndex::Part::Add(Cell cell) {
  const size_t eighths = cells.size() < kSparseCellsMax ? 1 : 6;
  if (used >= cells.size() / 8 * eighths) Grow();
  size_t i = Wrap(cell.hash);
  while (cells[i].hash != 0) i = Wrap(i + 1);
  cells[i] = cell;
  ++used;
}

void KeyIndex::Part::Grow() {
  used = 0;
  for (const Cell& cell :
       std::exchange(cells, std::vector<Cell>(2 * cells.size()))) {
    if (cell.hash != 0) Add(cell);
  }
}

}  // namespace cachalot
