#include "sim/explore/moves.h"

#include <utility>

#include "absl/status/status.h"
#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"

namespace cachalot::sim {
namespace {

bool TakesNumber(const MoveKind& kind) {
  return kind.takes == MoveKind::Takes::kMilliseconds ||
         kind.takes == MoveKind::Takes::kSeed;
}

absl::StatusOr<Move> ParseMove(absl::string_view text, uint64_t host_count) {
  const std::pair<absl::string_view, absl::string_view> parts =
      absl::StrSplit(text, absl::MaxSplits(':', 1));
  const auto [name, argument] = parts;
  const auto refuse = [text](absl::string_view why) {
    return absl::InvalidArgumentError(absl::StrCat("\"", text, "\" ", why));
  };
  Move move = {.kind = FindMoveKind(name)};
  if (move.kind == nullptr) return refuse("is not a move");
  if (move.kind->takes == MoveKind::Takes::kNothing) {
    if (!argument.empty()) return refuse("takes no argument");
    return move;
  }
  if (TakesNumber(*move.kind)) {
    uint32_t number = 0;
    if (!absl::SimpleAtoi(argument, &number)) return refuse("needs a number");
    move.number = number;
    return move;
  }
  const std::string machines =
      absl::StrCat("needs one digit for each machine, from 1 to ", host_count);
  if (argument.empty()) return refuse(machines);
  for (const char digit : argument) {
    const auto host = static_cast<uint64_t>(digit - '0');
    if (host < 1 || host > host_count) return refuse(machines);
    move.hosts.insert(HostId(host));
  }
  return move;
}

}  // namespace

const MoveKind* FindMoveKind(absl::string_view name) {
  for (const MoveKind& kind : MoveKinds()) {
    if (kind.name == name) return &kind;
  }
  return nullptr;
}

void Move::MakeIn(DurableWorld& world) const {
  if (kind->in_world != nullptr) return kind->in_world(world, *this);
  for (const HostId host : hosts) kind->at_machine(world, host);
}

std::string ToString(const Move& move) {
  std::string text(move.kind->name);
  if (move.kind->takes == MoveKind::Takes::kNothing) return text;
  absl::StrAppend(&text, ":");
  if (TakesNumber(*move.kind)) absl::StrAppend(&text, move.number);
  for (const HostId host : move.hosts) absl::StrAppend(&text, host.value());
  return text;
}

std::string ToString(const Moves& moves) {
  return absl::StrJoin(moves, ",", [](std::string* out, const Move& move) {
    out->append(ToString(move));
  });
}

absl::StatusOr<Moves> ParseMoves(absl::string_view text, uint64_t host_count) {
  Moves moves;
  for (const absl::string_view part :
       absl::StrSplit(text, ',', absl::SkipWhitespace())) {
    absl::StatusOr<Move> move =
        ParseMove(absl::StripAsciiWhitespace(part), host_count);
    if (!move.ok()) return move.status();
    moves.push_back(*std::move(move));
  }
  return moves;
}

}  // namespace cachalot::sim
