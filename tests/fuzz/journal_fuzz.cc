// A record of the journal, behind its checksum.

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "engine/base/check.h"
#include "engine/storage/change_codec.h"
#include "engine/types/saved_state.h"
#include "tests/fuzz/corpus.h"
#include "tests/fuzz/mutations.h"

namespace cachalot::journal_fuzz {

void TakeInput(const std::string& input) {
  const absl::StatusOr<StateChange> change = DecodeChange("n", input);
  if (!change.ok()) return;
  const std::string bytes = EncodeChange("n", *change);
  CHECK(EncodeChange("n", DecodeChange("n", bytes).value()) == bytes);
}

std::vector<std::string> Corpus() {
  return WithMutations({EncodeChange(
      "n", {.identity = Identity{.node = {1, 1}},
            .snapshot = Snapshot{.index = LogIndex(1)},
            .first = LogIndex(2),
            .entries = {{.term = Term(1), .payload = SharedBytes("entry")}},
            .term = Term(1),
            .memory = Memory(),
            .witnessed = {{}}})});
}

const FuzzTarget kTarget("journal_fuzz", TakeInput, Corpus);

}  // namespace cachalot::journal_fuzz
