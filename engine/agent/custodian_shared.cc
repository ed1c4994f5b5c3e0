// The renewal of a shared lease (README.md, A8).

#include <algorithm>
#include <utility>

#include "engine/agent/custodian.h"
#include "engine/client/client.h"

namespace cachalot {
namespace {

// The end of the anchor's connection will end the lock, too.
bool MayShare(const Custody& lock, const Custody& anchor) {
  return lock.is_portable() && lock.terms.holder == anchor.terms.holder &&
         lock.state == Custody::State::kHeld &&
         lock.terms.renewer == GrantTerms::Renewer::kHolder &&
         lock.bound_to == anchor.bound_to && !IsAnchor(lock.key);
}

LeaseReport ReportMissing(const SharedReport::Missing& missing) {
  LeaseReport report = {.token = missing.token,
                        .outcome = Outcome::kUnavailable};
  if (missing.revoke_reason.empty()) return report;
  report = ToLeaseReport(LockRevoked({.revocation = LossReason::kRevoked,
                                      .revocation_text = missing.revoke_reason},
                                     Outcome::kOk));
  report.token = missing.token;
  return report;
}

}  // namespace

SharedRenewal Custodian::HandToLease(const Now& now, Call& call) {
  SharedRenewal renewal = call.shared->asked;
  call.shared->refused.clear();
  if (renewal.attach.empty()) return renewal;
  // Their promises must end before the anchor is given back.
  grants_.AllowForOtherPromises(now, *grants_.Find(call.token));
  const bool has_room = shares_[Resource::kAttached].Admits(
      call.terms.client.caller, renewal.attach.size());
  std::erase_if(renewal.attach, [&](FencingToken token) {
    // One that is not here may be attached already.
    const Custody* const lock = grants_.Find(token);
    if (lock == nullptr) return false;
    if (has_room && MayShare(*lock, *grants_.Find(call.token))) {
      Drop(now, token, LossReason::kNone, "", lock->named_by);
      return false;
    }
    call.shared->refused.push_back(token);
    return true;
  });
  return renewal;
}

void Custodian::ReplyShared(const Now& now, const Call& call,
                            const Answer& answer, Custody& anchor) {
  AgentReply reply = {.answer = {.outcome = Outcome::kOk}};
  for (const FencingToken token : call.shared->refused)
    reply.leases.push_back(ReportMissing({token}));
  if (const SharedReport* const report = answer.shared.get()) {
    FairShare& share = shares_[Resource::kAttached];
    share.Give(anchor.terms.client.caller,
               std::exchange(anchor.attached, report->size));
    share.Take(anchor.terms.client.caller, anchor.attached);
    for (const SharedReport::Missing& missing : report->missing)
      reply.leases.push_back(ReportMissing(missing));
    // Other renewals and moves of the anchor do not renew the attached grants.
    const FastInstant end =
        call.asked_at +
        BeliefSpan(std::min(call.terms.ttl, grants_.promise_max()),
                   grants_.lease());
    if (report->is_renewed && end > now.fast)
      reply.belief = std::min(grants_.Promise(now, anchor), end - now.fast);
  }
  replies_.Send(call.to, std::move(reply));
}

}  // namespace cachalot
