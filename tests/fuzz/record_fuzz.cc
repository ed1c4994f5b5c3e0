// The input as a file of a record, and as one block of steps.

#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "engine/base/check.h"
#include "engine/record/steps.h"
#include "io/record/segment.h"
#include "tests/fuzz/corpus.h"
#include "tests/fuzz/input_file.h"
#include "tests/fuzz/mutations.h"

namespace cachalot::record_fuzz {

void TakeInput(const std::string& input) {
  const InputFile file(input);
  BlockReader blocks = BlockReader::Open(file.path()).value();
  while (!blocks.Next().value_or("").empty()) continue;
  absl::string_view steps = input;
  if (!BlockHead::Take(steps).ok()) return;
  ByteReader rest(steps);
  std::string again;
  while (const std::optional<StepRecord> step = ReadStep(rest)) {
    if (const auto* event = std::get_if<Event>(&step->input)) {
      AppendEvent(step->now, *event, again);
    } else {
      AppendAgentEvent(step->now, std::get<AgentEvent>(step->input), again);
    }
  }
  CHECK(again.size() <= input.size());
}

std::vector<std::string> Corpus() {
  std::string block = BlockHead().Encode();
  for (const Event& event : std::vector<Event>{
           FrameReceived{.bytes = "frame"}, SeedsResolved{{Address()}},
           RequestSubmitted{.body = AcquireRequest{.also = {{"key"}}}}}) {
    AppendEvent(Now(), event, block);
    AppendResult(HashActions({}), block);
  }
  AppendAgentEvent(Now(),
                   RequestReceived{kEmbedder, {.what = RenewBatch{{{"key"}}}}},
                   block);
  // One block, "a", as a frame of RFC 8878 without compression.
  const std::string file(
      "\x0a\0\0\0\xf5\xff\xff\xff\x28\xb5\x2f\xfd\x20\1\x09\0\0a", 18);
  return WithMutations({block, file});
}

const FuzzTarget kTarget("record_fuzz", TakeInput, Corpus);

}  // namespace cachalot::record_fuzz
