#include "tools/cli/replay/replay_command.h"

#include <sys/stat.h>

#include <algorithm>
#include <fstream>
#include <iostream>
#include <map>
#include <utility>
#include <variant>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/time/civil_time.h"
#include "absl/time/clock.h"
#include "engine/base/typed_duration.h"
#include "engine/wire/codec.h"
#include "io/os/escape.h"
#include "io/record/replay.h"
#include "sim/report/page/page.h"
#include "sim/report/record.h"
#include "sim/world/describe.h"
#include "tools/cli/replay/describe_custodian.h"

namespace cachalot::tools {
namespace {

using sim::HostId;
using sim::RealInstant;

// A browser still opens such a page.
constexpr uint64_t kPageStepsMax = 300'000;

// Replays the records of several members in the order of their wall clocks.
class Replays : private sim::Scene, private Observer {
 public:
  explicit Replays(ReplayArguments arguments)
      : arguments_(std::move(arguments)) {}

  absl::Status Open();
  absl::Status Run();
  // `result`: of Run().
  absl::Status Report(absl::Status result);
  // Of the last step that was replayed.
  absl::Time time() const { return now_; }

 private:
  struct Member {
    HostId host;
    std::unique_ptr<Replay> replay;
    bool has_next = false;
    bool is_on_page = false;
    std::string name;
    uint64_t steps = 0;
    uint64_t beginnings = 0;
    absl::Time first;
    absl::Time last;
  };

  // Null at the end.
  Member* FindEarliest();
  void ReadNext(Member& member);
  absl::Status Step(Member& member);
  absl::Status StepNode(Member& member, const Event& event);
  absl::Status StepCustodian(Member& member, const AgentEvent& event);
  // False for the step in which the process terminated, unless that is to be
  // repeated.
  bool MayStep(const Member& member) const;
  // Streams come from other ports than those at which their senders listen.
  void NoteSource(const Event& event);
  void Trace(const Member& member, absl::string_view what) const;
  bool HasToken(const Node& node, const Actions& actions) const;
  absl::Status WritePage(const absl::Status& result);
  bool draws() const { return is_shown_ && !arguments_.html.empty(); }
  const Member& At(HostId host) const { return members_[host.value() - 1]; }

  RealInstant now() const override { return RealInstant() + (now_ - *begin_); }
  size_t host_count() const override { return members_.size(); }
  const Node* node(HostId host) const override {
    return &At(host).replay->next_node();
  }
  HostId HostAt(const Address& address) const override {
    return hosts_.contains(address) ? hosts_.at(address) : HostId();
  }
  std::string NameOf(const Address& address) const override {
    return hosts_.contains(address) ? At(hosts_.at(address)).name
                                    : address.ToString();
  }
  RealInstant When(HostId host, FastInstant instant) const override {
    return RealInstant() + (At(host).replay->TimeOf(instant) - *begin_);
  }
  void Note(absl::string_view decision) override {
    if (draws()) page_.Noted(decision);
    if (is_shown_ && arguments_.trace) {
      std::cout << "    | " << Escape(decision) << "\n";
    }
  }

  ReplayArguments arguments_;
  std::vector<Member> members_;
  std::map<Address, HostId> hosts_;
  const sim::Describer describer_{
      [this](const Address& address) { return NameOf(address); }};
  sim::RecordBuilder page_;
  absl::Time now_ = absl::InfinitePast();  // never falls, though a clock may
  std::optional<absl::Time> begin_;        // of what is shown
  bool is_shown_ = false;
  uint64_t shown_steps_ = 0;
  bool has_token_ = false;
};

absl::Status Replays::Open() {
  for (const std::string& directory : arguments_.directories) {
    if (arguments_.last <= absl::ZeroDuration()) break;
    const absl::StatusOr<absl::Time> end = Replay::FindEnd(directory);
    if (!end.ok()) return end.status();
    arguments_.from = std::max(
        arguments_.from, std::min(*end, arguments_.until) - arguments_.last);
  }
  for (const std::string& directory : arguments_.directories) {
    auto replay = Replay::Open(directory, arguments_.from, this);
    if (!replay.ok()) return replay.status();
    members_.push_back({HostId(members_.size() + 1), *std::move(replay)});
    ReadNext(members_.back());
  }
  return absl::OkStatus();
}

void Replays::ReadNext(Member& member) {
  member.has_next = member.replay->Read();
  if (member.has_next && !member.replay->begins_anew()) return;
  if (std::exchange(member.is_on_page, false)) {
    page_.Stopping(*this, member.host);
  }
  if (!member.has_next) return;
  const NodeOptions& options = member.replay->next_node().options();
  member.name = Escape(options.name);
  hosts_[options.address] = member.host;
}

Replays::Member* Replays::FindEarliest() {
  Member* earliest = nullptr;
  for (Member& member : members_) {
    if (!member.has_next || member.replay->time() > arguments_.until) continue;
    if (earliest == nullptr ||
        member.replay->time() < earliest->replay->time()) {
      earliest = &member;
    }
  }
  return earliest;
}

absl::Status Replays::Run() {
  while (Member* const member = FindEarliest()) {
    const absl::Status status = Step(*member);
    if (!status.ok()) return status;
    if (has_token_) {
      const FencingToken base = member->replay->node()->identity().token_base;
      if (is_shown_ && member->steps > 1 &&
          arguments_.until_token > base.number())
        return status;
      return absl::OutOfRangeError(
          "that token is older than the replayed period");
    }
    if (draws() && shown_steps_ > kPageStepsMax) {
      return absl::InvalidArgumentError(absl::StrCat(
          "a page can show at most ", kPageStepsMax,
          " steps: select a shorter period with --last, --from or --until"));
    }
    ReadNext(*member);
  }
  if (shown_steps_ == 0) {
    return absl::OutOfRangeError("no step in that period can be replayed");
  }
  if (arguments_.until_token == 0) return absl::OkStatus();
  return absl::OutOfRangeError("the record ends before that token");
}

absl::Status Replays::Step(Member& member) {
  Replay& replay = *member.replay;
  member.last = replay.time();
  if (member.steps++ == 0) member.first = member.last;
  now_ = std::max(now_, member.last);
  is_shown_ = now_ >= arguments_.from;
  if (replay.begins_anew()) ++member.beginnings;
  const auto* const event = std::get_if<Event>(&replay.next().input);
  return event != nullptr
             ? StepNode(member, *event)
             : StepCustodian(member, std::get<AgentEvent>(replay.next().input));
}

bool Replays::MayStep(const Member& member) const {
  if (member.replay->next().actions.has_value()) return true;
  Trace(member, "terminated during this step");
  std::cout.flush();
  return arguments_.repeats_failure;
}

absl::Status Replays::StepCustodian(Member& member, const AgentEvent& event) {
  const bool traces = is_shown_ && arguments_.trace;
  if (traces) Trace(member, DescribeAgentEvent(event));
  if (!MayStep(member)) return absl::OkStatus();
  absl::Status status = member.replay->Step().status();
  if (!status.ok() || !traces) return status;
  for (const std::string& line :
       DescribeReplies(member.replay->agent_actions()))
    Trace(member, line);
  return status;
}

absl::Status Replays::StepNode(Member& member, const Event& event) {
  Replay& replay = *member.replay;
  if (is_shown_ && shown_steps_++ == 0) begin_ = now_;
  const bool traces = is_shown_ && arguments_.trace;
  if (traces || draws()) NoteSource(event);
  if (traces && replay.begins_anew()) Trace(member, "begins at a checkpoint");
  if (traces) Trace(member, describer_.Describe(event));
  if (draws()) {
    if (!std::exchange(member.is_on_page, true)) {
      page_.Started(*this, member.host);
    }
    page_.Stepping(*this, member.host, event);
  }
  if (!MayStep(member)) return absl::OkStatus();
  const absl::StatusOr<Actions> actions = replay.Step();
  if (!actions.ok()) return actions.status();
  for (const Action& action : *actions) {
    if (traces) Trace(member, describer_.Describe(action));
  }
  if (draws()) page_.Stepped(*this, member.host, event, *actions);
  has_token_ = HasToken(*replay.node(), *actions);
  return absl::OkStatus();
}

void Replays::NoteSource(const Event& event) {
  const auto* const frame = std::get_if<FrameReceived>(&event);
  if (frame == nullptr) return;
  const absl::StatusOr<Envelope> envelope = Decode(frame->bytes);
  if (!envelope.ok() || !hosts_.contains(envelope->from_address)) return;
  hosts_[frame->from] = hosts_.at(envelope->from_address);
}

void Replays::Trace(const Member& member, absl::string_view what) const {
  if (what.empty()) return;
  std::cout << MomentInWords(member.last) << " " << member.name << " "
            << Escape(what) << "\n";
}

bool Replays::HasToken(const Node& node, const Actions& actions) const {
  const FencingToken token(arguments_.until_token);
  if (token.IsNone()) return false;
  // A member without a copy of the table knows only its own grants.
  return node.table().last_token() >= token ||
         absl::c_any_of(actions, [token](const Action& action) {
           const auto* const answer = std::get_if<AnswerRequest>(&action);
           return answer != nullptr && answer->answer.token >= token;
         });
}

absl::Status Replays::Report(absl::Status result) {
  for (const Member& member : members_) {
    for (const std::string& part : member.replay->skipped()) {
      std::cout << "skipped " << part << "\n";
      result.Update(absl::AbortedError("a part of the record cannot be read"));
    }
    if (member.steps == 0) continue;
    std::cout << member.name << ": " << member.steps << " steps from "
              << MomentInWords(member.first) << " to "
              << MomentInWords(member.last)
              << "; restarts or gaps: " << member.beginnings - 1 << "\n";
  }
  if (result.ok()) std::cout << "all actions match the record\n";
  if (draws() && begin_.has_value() && !absl::IsInvalidArgument(result)) {
    result.Update(WritePage(result));
  }
  if (!std::cout.flush()) {
    result.Update(absl::DataLossError("cannot write the output"));
  }
  return result;
}

absl::Status Replays::WritePage(const absl::Status& result) {
  sim::Recording recording = page_.Take();
  recording.heading = {
      .title = absl::StrCat("replay from ", MomentInWords(*begin_)),
      .plan = "Each member is drawn by its own wall clock.",
      .verdict =
          result.ok() ? sim::RunVerdict::kPassed : sim::RunVerdict::kFailed,
      .sentence = result.ok() ? "All actions match the record."
                              : std::string(result.message()),
      .figures = {{"steps", absl::StrCat(shown_steps_)}},
      .overlap_excuse = "their wall clocks may differ"};
  for (const Member& member : members_) {
    absl::StrAppend(&recording.heading.plan, " ", sim::HostName(member.host),
                    " is ", member.name, ".");
  }
  // The page shows keys and tokens, so it is as private as the record.
  const mode_t usual_mask = umask(S_IRWXG | S_IRWXO);
  std::ofstream file(arguments_.html);
  umask(usual_mask);
  sim::WritePage(recording, file);
  if (file.flush()) return absl::OkStatus();
  return absl::DataLossError(absl::StrCat("cannot write ", arguments_.html));
}

}  // namespace

absl::Status RunReplay(const ReplayArguments& given) {
  ReplayArguments arguments = given;
  if (given.until_token != 0 && given.last > absl::ZeroDuration()) {
    // Only a replay finds the time of that grant.
    Replays search({.directories = given.directories,
                    .from = given.from,
                    .until = given.until,
                    .until_token = given.until_token});
    absl::Status found = search.Open();
    if (found.ok()) found = search.Run();
    if (!found.ok()) return found;
    arguments.from = std::max(given.from, search.time() - given.last);
    arguments.last = absl::ZeroDuration();
  }
  Replays replays(arguments);
  const absl::Status opened = replays.Open();
  return opened.ok() ? replays.Report(replays.Run()) : opened;
}

absl::StatusOr<std::unique_ptr<Replay>> ReplayUntil(
    const std::string& directory, absl::Time time) {
  auto opened = Replay::Open(directory, time, nullptr);
  if (!opened.ok()) return opened;
  Replay& replay = **opened;
  bool has_next = false;
  while ((has_next = replay.Read()) && replay.time() <= time) {
    if (!replay.next().actions.has_value()) continue;
    const absl::Status status = replay.Step().status();
    if (!status.ok()) return status;
  }
  const bool is_within =
      has_next ? !replay.begins_anew()
               : time == absl::InfiniteFuture() && replay.skipped().empty();
  if (is_within && replay.node() != nullptr) return opened;
  return absl::OutOfRangeError(
      absl::StrCat("the record does not cover that time; `cachalot replay ",
                   directory, "` shows the period that it covers"));
}

std::optional<absl::Time> ReadMoment(const std::string& text) {
  if (const auto ago = ParseTypedDuration(text)) return absl::Now() - *ago;
  for (const char* const form :
       {absl::RFC3339_full, "%Y-%m-%d %H:%M:%E*S%Ez", "%Y-%m-%d %H:%M:%E*S",
        "%Y-%m-%d%ET%H:%M:%E*S", "%Y-%m-%d %H:%M", "%Y-%m-%d%ET%H:%M",
        "%Y-%m-%d"}) {
    absl::Time time;
    if (absl::ParseTime(form, text, absl::LocalTimeZone(), &time, nullptr)) {
      return time;
    }
  }
  // A time of day means its latest occurrence.
  const absl::Time now = absl::Now();
  const absl::CivilDay today = absl::ToCivilDay(now, absl::LocalTimeZone());
  for (const absl::CivilDay day : {today, today - 1}) {
    const std::string dated =
        absl::StrCat(absl::FormatCivilTime(day), " ", text);
    for (const char* const form : {"%Y-%m-%d %H:%M:%E*S", "%Y-%m-%d %H:%M"}) {
      absl::Time time;
      if (absl::ParseTime(form, dated, absl::LocalTimeZone(), &time, nullptr) &&
          time <= now) {
        return time;
      }
    }
  }
  return std::nullopt;
}

std::string MomentInWords(absl::Time time) {
  static const absl::TimeZone zone = absl::LocalTimeZone();
  return absl::FormatTime("%Y-%m-%d %H:%M:%E6S", time, zone);
}

}  // namespace cachalot::tools
