#ifndef TESTS_ENGINE_WIRE_MESSAGE_GENERATOR_H_
#define TESTS_ENGINE_WIRE_MESSAGE_GENERATOR_H_

#include <string>
#include <variant>
#include <vector>

#include "engine/base/random.h"
#include "engine/types/command.h"
#include "engine/types/demand.h"
#include "engine/types/limits.h"
#include "engine/types/saved_state.h"
#include "engine/wire/message.h"

namespace cachalot {

inline constexpr size_t kMessageKinds = std::variant_size_v<Message>;
inline constexpr size_t kCommandKinds = std::variant_size_v<LockCommand>;

// Messages within the limits, drawn at random: plain values and those at the
// very ends of their ranges, short lists and empty ones, keys of any bytes.
class MessageGenerator {
 public:
  explicit MessageGenerator(uint64_t seed) : random_(seed) {}
  virtual ~MessageGenerator() = default;

  // `kind` is an index into Message.
  Envelope DrawEnvelope(size_t kind);
  // `kind` is an index into LockCommand.
  LockCommand DrawCommand(size_t kind);
  std::vector<LockCommand> DrawCommands(size_t count_max);
  Configuration DrawConfiguration();
  virtual MemberFact DrawFact();
  // `kind` is an index into Message.
  Message DrawMessage(size_t kind);

 protected:
  // A subclass chooses other values for the same fields.
  virtual uint64_t Between(uint64_t low, uint64_t high) {
    return random_.Between(low, high);
  }
  virtual uint64_t DrawBits() { return random_.Next(); }
  virtual uint32_t DrawFeatures() { return static_cast<uint32_t>(DrawBits()); }
  uint64_t Below(uint64_t bound) { return Between(0, bound - 1); }
  template <typename Draw>
  auto DrawList(size_t count_max, Draw draw) {
    std::vector<decltype(draw())> items(
        static_cast<size_t>(Between(0, count_max)));
    for (auto& item : items) item = draw();
    return items;
  }

  bool DrawBool() { return Below(2) == 1; }
  // Any of the 64-bit numbers.
  virtual uint64_t DrawNumber();
  // One that counts up from 1.
  virtual uint64_t DrawOrdinal();
  virtual FencingToken DrawTokenUpTo(uint64_t max);
  virtual NodeId DrawNode() { return {DrawNumber(), DrawNumber()}; }
  virtual ClusterId DrawCluster() { return {DrawNumber(), DrawNumber()}; }
  virtual Term DrawTerm() { return Term(DrawOrdinal()); }
  virtual LogIndex DrawIndex() { return LogIndex(DrawOrdinal()); }
  virtual Term DrawTermAt(LogIndex) { return DrawTerm(); }
  virtual uint64_t DrawOffset() {
    return Between(0, limits::kSnapshotBytesMax);
  }
  template <typename Enum>
  Enum DrawEnum(Enum last) {
    return static_cast<Enum>(Between(0, static_cast<uint64_t>(last)));
  }
  Profile DrawProfile();
  Promised DrawPromised();
  virtual SessionId DrawSession();
  SharedBytes DrawValue();
  EventCursor DrawCursor();
  LockEvent DrawEvent();
  Demand DrawDemand();
  FencingToken DrawToken();
  virtual Address DrawAddress();
  virtual absl::Duration DrawDuration(absl::Duration low, absl::Duration high);
  absl::Duration DrawRemaining();
  WaiterInfo DrawWaiterInfo();
  absl::Duration DrawTtl();
  absl::Duration DrawPromise();
  virtual ClusterTime DrawTime();
  virtual std::string DrawBytes(size_t size_min, size_t size_max);
  std::string DrawKey();
  virtual std::vector<Voter> DrawVoters();
  VotingRecord DrawVotes();
  std::vector<MemberFact> DrawFacts();
  virtual std::vector<std::string> DrawNames();
  virtual Entry DrawEntry();
  virtual SnapshotChunk DrawChunk();
  Read DrawRead();
  LockInfo DrawLockInfo();
  MemberInfo DrawMemberInfo();
  ReadResult DrawReadResult();
  Boxed<SharedRenewal> DrawSharedRenewal();
  Boxed<SharedReport> DrawSharedReport();
  Reply DrawReply();

 private:
  Random random_;
};

}  // namespace cachalot

#endif  // TESTS_ENGINE_WIRE_MESSAGE_GENERATOR_H_
