#include "io/service/shutdown_sequence.h"

#include "absl/algorithm/container.h"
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

bool ShutdownSequence::Begin(Done done, const LeaveRequested& how) {
  if (has_left_) {
    done(AnswerToLeaver(how, comes_back_));
    return false;
  }
  leavers_.push_back({std::move(done), how});
  if (leavers_.size() > 1) {
    if (!awaits_holders()) TellEngine();
    return false;
  }

  comes_back_ = how.comes_back;
  LogLeaving(driver_.log(), how.comes_back);
  awaits_holders_ = true;
  return true;
}

void ShutdownSequence::Proceed() {
  awaits_holders_ = false;
  TellEngine();
}

void ShutdownSequence::TellEngine() {
  LeaveRequested all = {.comes_back = true};
  for (const Leaver& leaver : leavers_) {
    all.comes_back &= leaver.how.comes_back;
    all.is_forced |= leaver.how.is_forced;
  }
  comes_back_ = all.comes_back;
  driver_.Learn(all);
}

std::vector<ShutdownSequence::Done> ShutdownSequence::OnRefused() {
  std::vector<Done> refused;
  for (Leaver& leaver : std::exchange(leavers_, {})) {
    if (leaver.how.comes_back || leaver.how.is_forced) {
      leavers_.push_back(std::move(leaver));
    } else {
      refused.push_back(std::move(leaver.done));
    }
  }
  if (!leavers_.empty()) TellEngine();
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
