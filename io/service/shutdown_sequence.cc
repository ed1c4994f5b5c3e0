#include "io/service/shutdown_sequence.h"

#include "absl/algorithm/container.h"
#include "engine/agent/agent_event.h"
#include "io/service/service_log.h"

namespace cachalot {
namespace {

Answer AnswerToLeaver(const LeaveRequested& asked, bool comes_back) {
  if (asked.comes_back || !comes_back) return {.outcome = Outcome::kOk};
  return {.outcome = Outcome::kRefused,
          .text =
              "the member has shut down but remains a voter: remove it "
              "with `cachalot kick` on another member"};
}

// Whether the member has stopped with its vote, and has said no goodbye.
bool RemainsAVoter(EngineDriver& driver) {
  const NodeOptions& options = driver.options();
  if (!options.keeps_log) return false;
  const Answer list = driver.ReadLocally(ListMembersRequest());
  return absl::c_any_of(list.members, [&options](const MemberInfo& member) {
    return member.address == options.address &&
           member.state == MemberState::kAlive &&
           member.role >= MemberRole::kVoter;
  });
}

}  // namespace

bool ShutdownSequence::Add(Done done, const LeaveRequested& how) {
  if (has_left_) {
    done(AnswerToLeaver(how, comes_back_));
    return false;
  }
  if (leavers_.empty()) {
    comes_back_ = how.comes_back;
    LogLeaving(driver_.log(), how.comes_back);
  }
  leavers_.push_back({std::move(done), how});
  return true;
}

std::vector<ShutdownSequence::Done> ShutdownSequence::OnRefused() {
  std::vector<Done> refused;
  for (Leaver& leaver : std::exchange(leavers_, {})) {
    if (!MayBeRefused(leaver.how)) {
      leavers_.push_back(std::move(leaver));
    } else {
      refused.push_back(std::move(leaver.done));
    }
  }
  return refused;
}

std::vector<ShutdownSequence::Done> ShutdownSequence::TakeLeavers() {
  std::vector<Done> all;
  for (Leaver& leaver : std::exchange(leavers_, {}))
    all.push_back(std::move(leaver.done));
  return all;
}

void ShutdownSequence::OnLeft() {
  has_left_ = true;
  LogLeft(driver_.log());
  // A leave may have reached the engine after it had stopped for a restart.
  const auto restarts = [](const Leaver& leaver) {
    return leaver.how.comes_back;
  };
  if (!comes_back_ && absl::c_any_of(leavers_, restarts))
    comes_back_ = RemainsAVoter(driver_);
  for (Leaver& leaver : std::exchange(leavers_, {}))
    leaver.done(AnswerToLeaver(leaver.how, comes_back_));
}

}  // namespace cachalot
