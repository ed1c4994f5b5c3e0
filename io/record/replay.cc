#include "io/record/replay.h"

#include <filesystem>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "engine/record/checkpoint.h"

namespace cachalot {
namespace {

absl::Time WallTime(const BlockHead& head, FastInstant instant) {
  return absl::FromUnixNanos(head.wall_offset) + (instant - FastInstant());
}

// Of the first or the last step in a file that can be read.
std::optional<absl::Time> FindTime(const std::string& path, bool of_last) {
  absl::StatusOr<BlockReader> file = BlockReader::Open(path);
  if (!file.ok()) return std::nullopt;
  std::string block = file->Next().value_or("");
  for (std::string next;
       of_last && !(next = file->Next().value_or("")).empty();) {
    block = std::move(next);
  }
  absl::string_view steps = block;
  const absl::StatusOr<BlockHead> head = BlockHead::Take(steps);
  if (!head.ok()) return std::nullopt;
  ByteReader rest(steps);
  std::optional<absl::Time> time;
  while (const std::optional<StepRecord> step = ReadStep(rest)) {
    time = WallTime(*head, step->now.fast);
    if (!of_last) break;
  }
  return time;
}

absl::Status NoRecord(const std::string& directory) {
  return absl::NotFoundError(absl::StrCat(
      directory,
      " contains no record: pass the --record directory of an agent"));
}

absl::StatusOr<std::vector<uint64_t>> FindSegments(
    const std::string& directory) {
  std::error_code error;
  const bool is_missing = !std::filesystem::exists(directory, error) && !error;
  return is_missing ? NoRecord(directory) : ListSegments(directory);
}

}  // namespace

absl::StatusOr<std::unique_ptr<Replay>> Replay::Open(
    const std::string& directory, absl::Time from, Observer* observer) {
  const auto segments = FindSegments(directory);
  if (!segments.ok()) return segments.status();
  std::unique_ptr<Replay> replay(new Replay());
  replay->directory_ = directory;
  replay->observer_ = observer;
  for (const uint64_t segment : *segments) {
    std::error_code ignored;
    const std::string steps = StepsPath(directory, segment);
    // Its process may have ended before any was written.
    if (!std::filesystem::exists(steps, ignored)) continue;
    const std::optional<absl::Time> begin = FindTime(steps, /*of_last=*/false);
    if (begin.has_value() && *begin <= from &&
        std::filesystem::exists(StatePath(directory, segment), ignored)) {
      replay->segments_.clear();
    }
    replay->segments_.push_back(segment);
  }
  if (replay->segments_.empty()) return NoRecord(directory);
  return replay;
}

absl::StatusOr<absl::Time> Replay::FindEnd(const std::string& directory) {
  auto segments = FindSegments(directory);
  if (!segments.ok()) return segments.status();
  for (; !segments->empty(); segments->pop_back()) {
    const auto end =
        FindTime(StepsPath(directory, segments->back()), /*of_last=*/true);
    if (end.has_value()) return *end;
  }
  return NoRecord(directory);
}

absl::Time Replay::TimeOf(FastInstant instant) const {
  return WallTime(head_, instant);
}

bool Replay::Read() {
  for (; !segments_.empty(); segments_.pop_front()) {
    const absl::StatusOr<bool> has_step = ReadInSegment();
    if (has_step.value_or(false)) return true;
    if (!has_step.ok()) {
      skipped_.push_back(absl::StrCat("segment ", segments_.front(), " of ",
                                      directory_, ": ",
                                      has_step.status().message()));
    }
    file_.reset();
    rest_ = ByteReader("");
  }
  return false;
}

absl::StatusOr<bool> Replay::ReadInSegment() {
  const bool is_first = !file_.has_value();
  if (is_first) {
    auto file = BlockReader::Open(StepsPath(directory_, segments_.front()));
    if (!file.ok()) return file.status();
    file_ = *std::move(file);
  }
  if (rest_.IsDone()) {
    absl::StatusOr<std::string> block = file_->Next();
    if (!block.ok()) return block.status();
    if (block->empty()) return false;
    block_ = *std::move(block);
    absl::string_view steps = block_;
    const absl::StatusOr<BlockHead> head = BlockHead::Take(steps);
    if (!head.ok()) return head.status();
    if (!node_.has_value() || !head->IsAtStepOf(head_)) {
      const absl::Status loaded =
          is_first ? LoadCheckpoint(*head)
                   : absl::DataLossError("steps are missing");
      if (!loaded.ok()) return loaded;
    }
    head_ = *head;
    rest_ = ByteReader(steps);
  }
  std::optional<StepRecord> step = ReadStep(rest_);
  if (!step.has_value()) return absl::DataLossError("a step cannot be read");
  next_ = *std::move(step);
  ++head_.first_step;
  return true;
}

absl::Status Replay::LoadCheckpoint(const BlockHead& of_steps) {
  auto file = BlockReader::Open(StatePath(directory_, segments_.front()));
  if (!file.ok()) return file.status();
  std::string state;
  while (true) {
    const absl::StatusOr<std::string> block = file->Next();
    if (!block.ok()) return block.status();
    if (block->empty()) break;
    state += *block;
  }
  absl::string_view rest = absl::StripPrefix(state, kCheckpointMark);
  const absl::StatusOr<BlockHead> head = BlockHead::Take(rest);
  if (!head.ok() || !head->IsAtStepOf(of_steps)) {
    return absl::DataLossError("its checkpoint does not belong to its steps");
  }
  absl::StatusOr<Node> node =
      DecodeCheckpoint(rest, observer_, &fresh_custodian_);
  if (!node.ok()) return node.status();
  fresh_ = *std::move(node);
  return absl::OkStatus();
}

absl::StatusOr<Actions> Replay::Step() {
  if (begins_anew()) {
    node_ = std::exchange(fresh_, std::nullopt);
    custodian_ = std::exchange(fresh_custodian_, std::nullopt);
  }
  Actions actions;
  std::optional<uint64_t> hash;
  if (const auto* const event = std::get_if<Event>(&next_.input)) {
    actions = node_->Step(next_.now, *event);
    hash = HashActions(actions);
  } else if (custodian_.has_value()) {
    agent_actions_ = custodian_->Step(
        next_.now, AgentEvent(std::get<AgentEvent>(next_.input)));
    hash = HashAgentActions(agent_actions_);
  }
  if (!next_.actions.has_value() || next_.actions == hash) return actions;
  return absl::AbortedError(
      absl::StrCat("step ", head_.first_step, " in ", directory_, ", at ",
                   absl::FormatTime(time()),
                   ", produced actions that differ from the record: replay it "
                   "with the program that recorded it"));
}

}  // namespace cachalot
