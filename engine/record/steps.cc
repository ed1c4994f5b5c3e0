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
  // undone, so one field that differs always changes `hash`.
  void Add(uint64_t number) {
    hash = std::rotl((hash ^ number) * 0x9e3779b97f4a7c15u, 29);
  }
  [[gnu::always_inline]] void Plain(const void* data, size_t size) {
    uint64_t number = 0;
    if (size > sizeof(number)) {
      return Sized(absl::string_view(static_cast<const char*>(data), size));
    }
    std::memcpy(&number, data, size);
    Add(number);
  }
  void Sized(absl::string_view text) { Add(text.empty() ? 0 : Checksum(text)); }
  void Sized(const absl::Cord& text) { Add(uint64_t{text.size()}); }
  // Short, because no compressor can shorten a hash.
  uint32_t Folded() const { return static_cast<uint32_t>(hash ^ hash >> 32); }
};

// Writes what a packed ValueReader reads: most fields are zero, and the
// compressor takes time for each byte. It appends once for many small fields.
class PackingSink {
 public:
  explicit PackingSink(std::string& bytes) : bytes_(bytes) {}

  // Inlined, so that `size` is a constant.
  [[gnu::always_inline]] void Plain(const void* data, size_t size) {
    static_assert(std::endian::native == std::endian::little);
    if (size == 1 || size > sizeof(uint64_t)) return Raw(data, size);
    uint64_t number = 0;
    std::memcpy(&number, data, size);
    if (gathered_.size() - size_ <= sizeof(number)) Flush();
    const size_t count = static_cast<size_t>(std::bit_width(number) + 7) / 8;
    char* const next = gathered_.data() + size_;
    size_ += 1 + count;
    next[0] = static_cast<char>(count);
    std::memcpy(next + 1, &number, sizeof(number));
  }
  [[gnu::always_inline]] void Sized(absl::string_view text) {
    const uint64_t size = text.size();
    Plain(&size, sizeof(size));
    if (size > 0) Raw(text.data(), size);
  }
  [[gnu::noinline]] void Flush() {
    bytes_.append(gathered_.data(), std::exchange(size_, 0));
  }

 private:
  [[gnu::always_inline]] void Raw(const void* data, size_t size) {
    if (size > gathered_.size() - size_) return Append(data, size);
    std::memcpy(gathered_.data() + size_, data, size);
    size_ += size;
  }
  [[gnu::noinline]] void Append(const void* data, size_t size) {
    Flush();
    bytes_.append(static_cast<const char*>(data), size);
  }

  std::string& bytes_;
  std::array<char, 256> gathered_;
  size_t size_ = 0;
};

template <typename Input>
void AppendInput(const Now& now, uint8_t index, const Input& input,
                 std::string& bytes) {
  PackingSink sink(bytes);
  ValueWriter write(sink);
  write(now);
  write(index);  // in StepRecord::input
  write(input);
  sink.Flush();
}

}  // namespace

uint64_t HashAgentActions(const AgentActions& actions) {
  HashSink sink;
  ValueWriter write(sink);
  for (const AgentAction& action : actions) {
    write(action.index());
    if (const auto* const submitted = std::get_if<RequestSubmitted>(&action)) {
      write(std::pair(submitted->request, submitted->body.index()));
    } else if (const auto* const send = std::get_if<SendReply>(&action)) {
      const AgentReply& reply = send->reply;
      write(std::tie(send->connection, reply.id, reply.answer.outcome,
                     reply.belief));
      // Not the texts: a replay has no DriverFunctions::explain_denial.
      for (const LeaseReport& lease : reply.leases)
        write(std::tie(lease.token, lease.outcome, lease.belief, lease.loss));
    }
  }
  return sink.Folded();
}

uint64_t HashActions(const Actions& actions) {
  HashSink sink;
  ValueWriter write(sink);
  for (const Action& action : actions) write(action);
  return sink.Folded();
}

void AppendEvent(const Now& now, const Event& event, std::string& bytes) {
  AppendInput(now, 0, event, bytes);
}

void AppendAgentEvent(const Now& now, const AgentEvent& event,
                      std::string& bytes) {
  AppendInput(now, 1, event, bytes);
}

void AppendResult(uint64_t hash, std::string& bytes) {
  const auto folded = static_cast<uint32_t>(hash);
  StringSink{bytes}.Plain(&folded, sizeof(folded));
}

std::optional<StepRecord> ReadStep(ByteReader& bytes) {
  ValueReader read(bytes, nullptr, /*is_packed=*/true);
  StepRecord step;
  read(step.now);
  read(step.input);
  if (!bytes.IsDone()) step.actions = bytes.Number(sizeof(uint32_t));
  if (!bytes.is_whole()) return std::nullopt;
  return step;
}

}  // namespace cachalot
