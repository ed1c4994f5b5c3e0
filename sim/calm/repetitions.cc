#include "sim/calm/repetitions.h"

#include <variant>

#include "engine/storage/change_codec.h"
#include "engine/wire/codec.h"
#include "sim/world/trace.h"

namespace cachalot::sim {
namespace {

// Less than any retry interval. A few causes may coincide in this time.
constexpr absl::Duration kRepetitionWindow = absl::Milliseconds(20);
constexpr int kCoincidencesMax = 6;

// A mended link delivers many copies of a question at once.
bool IsReply(const Message& message) {
  return std::holds_alternative<VoteReply>(message) ||
         std::holds_alternative<AppendReply>(message) ||
         std::holds_alternative<LeaveReply>(message) ||
         std::holds_alternative<Redirect>(message) ||
         std::holds_alternative<Replies>(message);
}

}  // namespace

Complaint Repetitions::Check(const World& world, HostId host,
                             const Actions& actions) {
  Recent& recent = recent_[host];
  if (world.now() - recent.since > kRepetitionWindow) recent = {world.now()};
  for (const Action& action : actions) {
    TraceHash hash;
    if (const auto* save = std::get_if<SaveState>(&action)) {
      if (!save->change.memory.has_value() && !save->change.term.has_value())
        continue;
      hash.Add(EncodeChange(kDefaultCluster, {.term = save->change.term,
                                              .memory = save->change.memory}));
    } else if (!std::holds_alternative<AnswerFrame>(action)) {
      hash.Add(Actions{action});
      // The notices of attached locks have no request that tells them apart.
      if (const auto* notice = std::get_if<NotifyHolder>(&action))
        hash.Add(notice->token.number());
    } else {
      continue;  // each has its own question
    }
    if (++recent.counts[hash.value()] <= kCoincidencesMax) continue;
    const auto* frame = std::get_if<SendFrame>(&action);
    if (frame == nullptr) return Say("an action of kind ", action.index());
    const auto sent = Decode(frame->bytes);  // fails for a relayed parcel
    if (sent.ok() && !IsReply(sent->message))
      return Say("a message of kind ", sent->message.index());
  }
  return std::nullopt;
}

}  // namespace cachalot::sim
