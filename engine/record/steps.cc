#include "engine/record/steps.h"

#include <array>
#include <bit>
#include <cstring>
#include <utility>

#include "engine/base/checksum.h"
#include "engine/record/values.h"

namespace cachalot {
namespace {

struct HashSink {
  uint64_t hash = 1;

  // One multiplication, since an answer has dozens of fields. Each round can be
  // undone, so one field that differs always changes the result.
  void Add(uint64_t number) {
    hash = std::rotl((hash ^ number) * 0x9e3779b97f4a7c15u, 29);
  }
  void Plain(const void* data, size_t size) {
    uint64_t number = 0;
    if (size > sizeof(number)) {
      return Sized(absl::string_view(static_cast<const char*>(data), size));
    }
    std::memcpy(&number, data, size);
    Add(number);
  }
  void Sized(absl::string_view text) { Add(text.empty() ? 0 : Checksum(text)); }
  void Sized(const absl::Cord& text) { Add(uint64_t{text.size()}); }
};

// Writes what a StringSink does, but appends once for many small fields.
class GatheringSink {
 public:
  explicit GatheringSink(std::string& bytes) : bytes_(bytes) {}

  void Plain(const void* data, size_t size) {
    if (size <= gathered_.size() - size_) {
      std::memcpy(gathered_.data() + size_, data, size);
      size_ += size;
      return;
    }
    Flush();
    bytes_.append(static_cast<const char*>(data), size);
  }
  void Sized(absl::string_view text) {
    const uint64_t size = text.size();
    Plain(&size, sizeof(size));
    if (size > 0) Plain(text.data(), size);
  }
  void Flush() { bytes_.append(gathered_.data(), std::exchange(size_, 0)); }

 private:
  std::string& bytes_;
  std::array<char, 256> gathered_;
  size_t size_ = 0;
};

}  // namespace

uint64_t HashActions(const Actions& actions) {
  HashSink sink;
  ValueWriter write(sink);
  for (const Action& action : actions) write(action);
  return sink.hash;
}

void AppendEvent(const Now& now, const Event& event, std::string& bytes) {
  GatheringSink sink(bytes);
  ValueWriter write(sink);
  write(now);
  write(event);
  sink.Flush();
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
