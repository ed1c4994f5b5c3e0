#ifndef IO_SERVICE_ADMINISTRATION_H_
#define IO_SERVICE_ADMINISTRATION_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "engine/types/member.h"
#include "io/service/lock_service.h"

namespace cachalot {

// What a person orders who knows members by their names. Each of these asks the
// leader who the members are, and then for what is to be done, by the id: so an
// order that is sent again never concerns a process that came later.

// The member that `who` means: its name, its id, or the beginning of its id, of
// eight digits or more, as `cachalot members` prints it. Members that have
// failed count only if they still vote, or if nobody else is meant; those that
// have left only if they still vote.
//
// Errors: NotFound; FailedPrecondition (several: names up to eight, with their
// ids).
absl::StatusOr<MemberInfo> FindMember(const std::vector<MemberInfo>& members,
                                      absl::string_view who);

// Like FindMember(), but for a request that cannot be undone: it prefers no
// member to another. A machine that was rebuilt under its name is two members,
// the failed one and its replacement.
//
// Errors: NotFound; FailedPrecondition (several: has the command for each of up
// to eight).
absl::StatusOr<MemberInfo> FindMemberToKick(
    const std::vector<MemberInfo>& members, absl::string_view who);

// Adds to the leader's `members` those that only the asking member knows: the
// failed ones of `local`, and the voters. A leader that has joined or restarted
// since a member failed does not list that member.
void AddUnlistedMembers(const std::vector<MemberInfo>& local,
                        const Survival& survival,
                        std::vector<MemberInfo>& members);

// On the driver's thread, as all calls of LockService. The answers are those of
// TransferLeaderRequest and KickRequest, and kRefused with a reason.

// `who` is to lead; if it is empty, the best of the other voters.
void TransferLeader(LockService& service, std::string who,
                    LockService::AnswerCallback done);
void KickMember(LockService& service, std::string who,
                LockService::AnswerCallback done);

// LockService::Leave(). If the member has left and knows the remaining voters,
// Answer::members lists them, and Answer::text describes them.
void LeaveCluster(LockService& service, bool is_forced,
                  LockService::AnswerCallback done);

}  // namespace cachalot

#endif  // IO_SERVICE_ADMINISTRATION_H_
