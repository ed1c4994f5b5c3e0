// Whatever happens to the files of a record, each step that is replayed is as
// it was. Input: changes, each with its kind, a file, a place and a value.

#include <cstdint>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "engine/base/check.h"
#include "engine/node/node.h"
#include "engine/record/checkpoint.h"
#include "engine/record/steps.h"
#include "engine/storage/bytes.h"
#include "io/record/replay.h"
#include "io/record/segment.h"
#include "tests/fuzz/corpus.h"
#include "tests/fuzz/lone_life.h"
#include "tests/fuzz/mutations.h"

namespace cachalot::replay_fuzz {
namespace {

// The record of two processes, and a directory for copies of it.
struct Record {
  Record() {
    CHECK(mkdtemp(directory.data()) != nullptr);
    for (const uint64_t seed : {1u, 2u}) AddProcess(seed);
    for (const std::string& path : paths) {
      std::ifstream file(path, std::ios::binary);
      files.emplace_back(std::istreambuf_iterator(file),
                         std::istreambuf_iterator<char>());
    }
  }
  ~Record() { std::filesystem::remove_all(directory); }

  // Without a StepRecorder, whose blocks depend on timing.
  void AddProcess(uint64_t seed) {
    NodeOptions options = LoneOptions();
    options.seed = seed;
    Node node = Node::Create(options, Now()).value();
    BlockHead head = {.process = seed};
    absl::StatusOr<BlockWriter> file;
    LiveAlone(3, [&](const Now& now, const Event& event) {
      if (head.first_step % 12 == 0) {
        const uint64_t segment = 1 + paths.size() / 2;
        file = BlockWriter::Create(
            paths.emplace_back(StatePath(directory, segment)));
        CHECK(file.value()
                  .Append(kCheckpointMark + head.Encode() +
                          EncodeCheckpoint(node))
                  .ok());
        file = BlockWriter::Create(
            paths.emplace_back(StepsPath(directory, segment)));
      }
      std::string block = head.Encode();
      AppendEvent(now, event, block);
      const Actions actions = node.Step(now, event);
      AppendResult(HashActions(actions), block);
      CHECK(file.value().Append(block).ok());
      ++head.first_step;
      ++steps;
      return actions;
    });
  }

  std::string directory =
      std::filesystem::temp_directory_path() / "record.XXXXXX";
  std::vector<std::string> paths;
  std::vector<std::string> files;
  int steps = 0;
};

std::vector<std::string> Damage(const std::vector<std::string>& sound,
                                ByteReader choices) {
  std::vector<std::string> files = sound;
  for (int left = 8; left > 0 && choices.is_whole() && !choices.IsDone();
       --left) {
    const uint64_t kind = choices.Number(1) % 4;
    std::string& file = files[choices.Number(1) % files.size()];
    const size_t place = choices.Number(2) % (file.size() + 1);
    const uint64_t value = choices.Number(1);
    const std::string& other = sound[value % sound.size()];
    if (kind == 0) file.replace(place, 1, 1, static_cast<char>(value));
    if (kind == 1) file.resize(place);
    if (kind == 2) file.insert(place, other);
    if (kind == 3) file = other;
  }
  return files;
}

}  // namespace

void TakeInput(const std::string& input) {
  static const Record record;
  const std::vector<std::string> files =
      Damage(record.files, ByteReader(input));
  for (size_t i = 0; i < files.size(); ++i) {
    std::filesystem::remove(record.paths[i]);
    if (files[i].empty()) continue;
    std::ofstream(record.paths[i], std::ios::binary) << files[i];
  }
  Replay::FindEnd(record.directory).IgnoreError();
  const auto replay =
      Replay::Open(record.directory, absl::InfinitePast(), nullptr);
  int steps = 0;
  for (; replay.ok() && (*replay)->Read(); ++steps) {
    CHECK((*replay)->Step().ok());
  }
  if (files == record.files) CHECK(steps == record.steps);
}

std::vector<std::string> Corpus() {
  // The first one gives a segment the checkpoint of the next.
  std::vector<std::string> inputs =
      WithMutations({std::string("\3\0\0\0\2", 5),
                     std::string("\0\1\x80\0x\1\2\x80\0\0", 10)});
  inputs.emplace_back();
  return inputs;
}

const FuzzTarget kTarget("replay_fuzz", TakeInput, Corpus);

}  // namespace cachalot::replay_fuzz
