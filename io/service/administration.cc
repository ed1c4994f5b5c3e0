#include "io/service/administration.h"

#include <algorithm>
#include <functional>
#include <iterator>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "engine/types/request.h"
#include "io/telemetry/survival_text.h"

namespace cachalot {
namespace {

// So many digits of an id are printed for people.
constexpr size_t kDigitsMin = 8;

bool Means(absl::string_view who, const MemberInfo& member) {
  if (who == member.name) return true;
  return who.size() >= kDigitsMin &&
         absl::StartsWith(member.id.ToString(), who);
}

bool StillCounts(const MemberInfo& member) {
  return member.state <= MemberState::kSuspect ||
         member.role == MemberRole::kVoter ||
         member.role == MemberRole::kLeader;
}

bool HasNotLeft(const MemberInfo& member) {
  return StillCounts(member) || member.state != MemberState::kLeft;
}

// Keeps those that `counts`, if there are any.
template <typename Predicate>
void Prefer(const Predicate& counts, std::vector<MemberInfo>& members) {
  if (std::none_of(members.begin(), members.end(), counts)) return;
  std::erase_if(members, [&](const MemberInfo& m) { return !counts(m); });
}

// So many members of one name are listed.
constexpr size_t kListedMax = 8;

// Each id stands between `before` and `after`.
std::string ListOf(const std::vector<MemberInfo>& members,
                   absl::string_view before = "",
                   absl::string_view after = "") {
  const size_t listed = std::min(members.size(), kListedMax);
  std::string text = absl::StrJoin(
      members.begin(), members.begin() + static_cast<ptrdiff_t>(listed), " or ",
      [&](std::string* text, const MemberInfo& m) {
        absl::StrAppend(text, before, m.id.ToString(), after, " (",
                        m.address.ToString(), ", ", MemberStateName(m.state),
                        ")");
      });
  if (listed < members.size()) {
    absl::StrAppend(&text, " or one of ", members.size() - listed, " more");
  }
  return text;
}

// The members that `who` means and that have not left; at least one.
absl::StatusOr<std::vector<MemberInfo>> FindMatches(
    const std::vector<MemberInfo>& members, absl::string_view who) {
  std::vector<MemberInfo> meant;
  std::copy_if(members.begin(), members.end(), std::back_inserter(meant),
               [who](const MemberInfo& m) { return Means(who, m); });
  if (meant.empty()) {
    return absl::NotFoundError(
        absl::StrCat("no member has the name or id ", who));
  }
  std::erase_if(meant, std::not_fn(HasNotLeft));
  if (meant.empty()) return absl::NotFoundError(absl::StrCat(who, " has left"));
  return meant;
}

// The leader lists a member that was down during its kick as failed, and
// `local` as left. Such a member stays only if `who` means no other, so that a
// kick can be repeated.
void DropKickedMembers(const std::vector<MemberInfo>& local,
                       absl::string_view who,
                       std::vector<MemberInfo>& members) {
  const auto is_candidate = [&](const MemberInfo& member) {
    const auto shows_kick = [&](const MemberInfo& m) {
      return m.id == member.id && m.state == MemberState::kLeft;
    };
    return Means(who, member) && HasNotLeft(member) &&
           (StillCounts(member) ||
            std::none_of(local.begin(), local.end(), shows_kick));
  };
  Prefer(is_candidate, members);
}

Answer Refused(absl::string_view text) {
  return {.outcome = Outcome::kRefused, .text = std::string(text)};
}

}  // namespace

absl::StatusOr<MemberInfo> FindMember(const std::vector<MemberInfo>& members,
                                      absl::string_view who) {
  absl::StatusOr<std::vector<MemberInfo>> meant = FindMatches(members, who);
  if (!meant.ok()) return meant.status();
  // The earlier processes of a member that is restarted often are listed for a
  // day.
  Prefer(StillCounts, *meant);
  if (meant->size() == 1) return std::move(meant->front());
  return absl::FailedPreconditionError(
      absl::StrCat(meant->size(), " members match ", who,
                   ": select one by its id, ", ListOf(*meant)));
}

absl::StatusOr<MemberInfo> FindMemberToKick(
    const std::vector<MemberInfo>& members, absl::string_view who) {
  absl::StatusOr<std::vector<MemberInfo>> meant = FindMatches(members, who);
  if (!meant.ok()) return meant.status();
  if (meant->size() == 1) return std::move(meant->front());
  // The list is limited, and must not omit a member that runs or votes.
  std::stable_partition(meant->begin(), meant->end(), StillCounts);
  return absl::FailedPreconditionError(absl::StrCat(
      meant->size(), " members match ", who, ": select one by its id, with ",
      ListOf(*meant, "`cachalot kick ", "`")));
}

void AddUnlistedMembers(const std::vector<MemberInfo>& local,
                        const Survival& survival,
                        std::vector<MemberInfo>& members) {
  const auto add = [&members](const MemberInfo& member) {
    const auto is_same = [&](const MemberInfo& m) { return m.id == member.id; };
    if (std::none_of(members.begin(), members.end(), is_same))
      members.push_back(member);
  };
  for (const MemberInfo& member : local) {
    if (member.state == MemberState::kFailed) add(member);
  }
  // Just after a restart, a voter that has never answered still passes as
  // alive.
  for (const Survival::Voter& voter : survival.voters) {
    if (voter.name.empty()) continue;
    add({.id = voter.id,
         .name = voter.name,
         .address = voter.address,
         .state = voter.is_alive ? MemberState::kSuspect : MemberState::kFailed,
         .role = MemberRole::kVoter});
  }
}

void TransferLeader(LockService& service, std::string who,
                    LockService::AnswerCallback done) {
  service.Ask(
      ListMembersRequest{}, [&service, who = std::move(who),
                             done = std::move(done)](Answer list) mutable {
        if (list.outcome != Outcome::kOk) return done(std::move(list));
        TransferLeaderRequest order;
        for (const MemberInfo& member : list.members) {
          if (member.role == MemberRole::kLeader) order.from = member.id;
        }
        if (!who.empty()) {
          const absl::StatusOr<MemberInfo> heir = FindMember(list.members, who);
          if (!heir.ok()) return done(Refused(heir.status().message()));
          if (heir->id == order.from) {
            return done(Refused(absl::StrCat(who, " is already the leader")));
          }
          order.to = heir->id;
        }
        service.Ask(order, std::move(done));
      });
}

void KickMember(LockService& service, std::string who,
                LockService::AnswerCallback done) {
  service.Ask(
      ListMembersRequest{}, [&service, who = std::move(who),
                             done = std::move(done)](Answer list) mutable {
        if (list.outcome != Outcome::kOk) return done(std::move(list));
        const AgentStatus status = service.Status();
        const Answer local = service.driver().ReadLocally(ListMembersRequest());
        AddUnlistedMembers(local.members, status.survival, list.members);
        DropKickedMembers(local.members, who, list.members);
        const absl::StatusOr<MemberInfo> member =
            FindMemberToKick(list.members, who);
        if (!member.ok()) return done(Refused(member.status().message()));
        // It could not be answered: it would be on its way out.
        if (member->id == status.id) {
          return done(Refused(absl::StrCat(
              who,
              " is the member that received this request: use `cachalot "
              "leave`, or send the request to another member")));
        }
        service.Ask(KickRequest{.member = member->id}, std::move(done));
      });
}

void LeaveCluster(LockService& service, bool is_forced,
                  LockService::AnswerCallback done) {
  service.Leave(
      [&service, done = std::move(done)](Answer answer) mutable {
        if (answer.outcome != Outcome::kOk) return done(std::move(answer));
        const AgentStatus status = service.Status();
        for (const Survival::Voter& voter : status.survival.voters) {
          if (voter.is_outgoing || voter.id == status.id) continue;
          answer.members.push_back({.id = voter.id,
                                    .name = voter.name,
                                    .address = voter.address,
                                    .role = MemberRole::kVoter});
        }
        if (!status.survival.voters.empty())
          answer.text = DescribeRemainingVoters(answer.members.size());
        done(std::move(answer));
      },
      is_forced);
}

}  // namespace cachalot
