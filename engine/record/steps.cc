#include "engine/record/steps.h"

#include <cstring>

#include "engine/fingerprint.h"
#include "engine/record/values.h"
#include "engine/wire/checksum.h"

namespace cachalot {
namespace {

struct HashSink {
  Fingerprint hash;

  void Plain(const void* data, size_t size) {
    uint64_t number = 0;
    if (size > sizeof(number)) {
      return Sized(absl::string_view(static_cast<const char*>(data), size));
    }
    std::memcpy(&number, data, size);
    hash.Add(number);
  }
  void Sized(absl::string_view text) {
    hash.Add(text.empty() ? 0 : Checksum(text));
  }
  void Sized(const absl::Cord& text) { hash.Add(uint64_t{text.size()}); }
};

}  // namespace

uint64_t HashActions(const Actions& actions) {
  HashSink sink;
  ValueWriter write(sink);
  for (const Action& action : actions) write(action);
  return sink.hash.value();
}

void AppendEvent(const Now& now, const Event& event, std::string& bytes) {
  StringSink sink{bytes};
  ValueWriter write(sink);
  write(now);
  write(event);
}

void AppendActions(const Actions& actions, std::string& bytes) {
  StringSink sink{bytes};
  ValueWriter write(sink);
  write(HashActions(actions));
}

std::optional<StepRecord> ReadStep(ByteReader& bytes) {
  ValueReader read(bytes);
  StepRecord step;
  read(step.now);
  read(step.event);
  if (!bytes.IsDone()) step.actions = read.Take<uint64_t>();
  if (!bytes.is_whole()) return std::nullopt;
  return step;
}

}  // namespace cachalot
