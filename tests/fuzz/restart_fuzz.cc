// A whole file of a journal, damaged or forged: it is refused, or a node runs
// with it.

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "engine/base/check.h"
#include "engine/base/checksum.h"
#include "engine/node/node.h"
#include "engine/storage/bytes.h"
#include "engine/storage/journal.h"
#include "tests/fuzz/corpus.h"
#include "tests/fuzz/lone_life.h"
#include "tests/fuzz/mutations.h"

namespace cachalot::restart_fuzz {
namespace {

// Gives each record the checksums that it needs, with a salt of zero
// (engine/storage/README.md).
std::string Reseal(absl::string_view file) {
  ByteReader rest(file);
  std::string sealed(rest.Text(40));
  uint64_t checksum = rest.Number(8);
  const auto append_checksum = [&] {
    ByteWriter bytes;
    bytes.Number(checksum, 8);
    sealed += bytes.Take();
  };
  append_checksum();
  while (absl::StartsWith(file.substr(std::min(sealed.size(), file.size())),
                          "Record")) {
    const size_t begin = sealed.size();
    absl::StrAppend(&sealed, rest.Text(16));
    const absl::string_view size = rest.Text(8);
    absl::StrAppend(&sealed, size);
    rest.Text(8);
    append_checksum();
    absl::StrAppend(&sealed,
                    rest.Text(8 + (ByteReader(size).Number(8) + 7) / 8 * 8));
    rest.Text(8);
    checksum = Checksum(absl::string_view(sealed).substr(begin));
    append_checksum();
  }
  return sealed + std::string(kJournalRoomBytes, '\0');
}

bool Restarts(absl::string_view file) {
  absl::StatusOr<JournalContents> found = ReadJournalFile("n", 1, file);
  if (!found.ok()) return false;
  NodeOptions options = LoneOptions();
  options.bootstrap = false;
  options.is_own_seed = true;
  absl::StatusOr<Node> node = Node::Create(options, Now(), found->state);
  if (!node.ok()) return false;
  LiveAlone(8, [&](const Now& now, const Event& event) {
    return node->Step(now, event);
  });
  return true;
}

// Begins with the state after `turns`, and has the changes of three more.
std::string JournalAfter(uint64_t turns) {
  Node node = Node::Create(LoneOptions(), Now()).value();
  std::optional<Journal> journal(std::in_place, "n", SavedState(), 0, 0);
  std::string file;
  LiveAlone(turns + 3, [&](const Now& now, const Event& event) {
    if (std::holds_alternative<TimeAdvanced>(event) && turns-- == 0) {
      journal.emplace("n", SavedState(journal->state()), 0, 0);
      file.clear();
    }
    const Actions actions = node.Step(now, event);
    for (const Action& action : actions) {
      const auto* const order = std::get_if<SaveState>(&action);
      if (order == nullptr) continue;
      file += journal->Add({order->change}).bytes;
      file += journal->NoteSynced().bytes;
    }
    return actions;
  });
  file.append(kJournalRoomBytes, '\0');
  CHECK(Reseal(file) == file);
  CHECK(Restarts(file));
  return file;
}

}  // namespace

void TakeInput(const std::string& input) {
  if (!Restarts(input)) Restarts(Reseal(input));
}

std::vector<std::string> Corpus() {
  return WithMutations({JournalAfter(1), JournalAfter(12)});
}

const FuzzTarget kTarget("restart_fuzz", TakeInput, Corpus);

}  // namespace cachalot::restart_fuzz
