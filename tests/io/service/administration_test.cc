#include "io/service/administration.h"

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/notification.h"
#include "absl/time/time.h"
#include "engine/types/address.h"
#include "engine/types/ids.h"
#include "engine/types/member.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "io/api/coordinator.h"
#include "io/api/held_lock.h"
#include "tests/io/testing/briefly.h"
#include "tests/io/testing/members.h"

namespace cachalot {
namespace {

using testing::HasSubstr;

MemberInfo MemberOf(uint64_t id, std::string name,
                    MemberState state = MemberState::kAlive,
                    MemberRole role = MemberRole::kMember) {
  return {.id = {.high = id << 32, .low = 1},
          .name = std::move(name),
          .address = Address::V4(10, 0, 0, static_cast<uint8_t>(id), 7946),
          .state = state,
          .role = role};
}

TEST(FindMemberTest, ByNameByIdAndByTheBeginningThatIsPrinted) {
  const std::vector<MemberInfo> members = {MemberOf(1, "n1"),
                                           MemberOf(2, "n2")};
  for (const std::string& who : {std::string("n2"), members[1].id.ToString(),
                                 members[1].id.ToShortString()}) {
    const absl::StatusOr<MemberInfo> found = FindMember(members, who);
    ASSERT_TRUE(found.ok()) << found.status();
    EXPECT_EQ(found->id, members[1].id) << who;
  }
  for (const char* who : {"n3", "", "0000000"}) {
    EXPECT_TRUE(absl::IsNotFound(FindMember(members, who).status())) << who;
  }
}

TEST(FindMemberTest, AVoterThatTheLeaderDoesNotListMakesItsNameAmbiguous) {
  const MemberInfo old = MemberOf(1, "n1");
  for (const bool passes_as_alive : {false, true}) {
    Survival survival;
    survival.voters = {
        {.id = old.id, .name = old.name, .is_alive = passes_as_alive}};
    std::vector<MemberInfo> members = {MemberOf(2, "n1")};
    AddUnlistedMembers({}, survival, members);
    EXPECT_THAT(FindMemberToKick(members, "n1").status().message(),
                HasSubstr(old.id.ToString()))
        << passes_as_alive;
  }
}

// A process that was restarted has the name of the one before, which has failed
// but may still vote.
TEST(FindMemberTest, TheDeadCountWhileTheyVoteOrIfNobodyElseIsMeant) {
  const MemberInfo now = MemberOf(1, "n1");
  const MemberInfo dead = MemberOf(2, "n1", MemberState::kFailed);
  EXPECT_EQ(FindMember({dead, now}, "n1")->id, now.id);
  EXPECT_EQ(FindMember({dead}, "n1")->id, dead.id);
  const MemberInfo voter =
      MemberOf(3, "n1", MemberState::kFailed, MemberRole::kVoter);
  const absl::Status several = FindMember({now, voter}, "n1").status();
  EXPECT_TRUE(absl::IsFailedPrecondition(several));
  EXPECT_THAT(several.message(), HasSubstr(now.id.ToString()));
  EXPECT_THAT(several.message(), HasSubstr(voter.id.ToString()));
}

// Its earlier processes are listed for a day.
TEST(FindMemberTest, ThoseThatHaveLeftAreNotMeant) {
  const MemberInfo gone = MemberOf(1, "n1", MemberState::kLeft);
  const MemberInfo gone_too = MemberOf(2, "n1", MemberState::kLeft);
  const MemberInfo hangs = MemberOf(3, "n1", MemberState::kFailed);
  EXPECT_EQ(FindMember({gone, gone_too, hangs}, "n1")->id, hangs.id);
  const absl::Status left = FindMember({gone, gone_too}, "n1").status();
  EXPECT_TRUE(absl::IsNotFound(left)) << left;
  EXPECT_THAT(left.message(), HasSubstr("left"));
}

TEST(FindMemberTest, OfManyAFewAreNamed) {
  std::vector<MemberInfo> members;
  for (uint64_t i = 1; i <= 200; ++i) members.push_back(MemberOf(i, "n1"));
  const absl::Status several = FindMember(members, "n1").status();
  EXPECT_THAT(several.message(), HasSubstr("or one of 192 more"));
  EXPECT_LT(several.message().size(), 1000u);
}

TEST(FindMemberToKickTest, PrefersNoMemberThatHasNotLeft) {
  const MemberInfo now = MemberOf(1, "n1");
  const MemberInfo dead = MemberOf(2, "n1", MemberState::kFailed);
  const MemberInfo gone = MemberOf(3, "n1", MemberState::kLeft);
  const absl::Status both = FindMemberToKick({dead, now, gone}, "n1").status();
  EXPECT_TRUE(absl::IsFailedPrecondition(both));
  EXPECT_THAT(both.message(), HasSubstr("2 members match n1"));
  EXPECT_THAT(both.message(), HasSubstr("`cachalot kick " + dead.id.ToString() +
                                        "` (10.0.0.2:7946, failed)"));
  EXPECT_EQ(FindMemberToKick({dead, now}, dead.id.ToString())->id, dead.id);
  EXPECT_EQ(FindMemberToKick({gone, now}, "n1")->id, now.id);
}

TEST(FindMemberToKickTest, ListsTheLiveMemberAmongManyFailedOnes) {
  std::vector<MemberInfo> members;
  for (uint64_t i = 1; i <= 20; ++i)
    members.push_back(MemberOf(i, "n1", MemberState::kFailed));
  members.push_back(MemberOf(21, "n1"));
  EXPECT_THAT(FindMemberToKick(members, "n1").status().message(),
              HasSubstr(members.back().id.ToString()));
}

// The member that is kicked is told at once, and its holders with it.
TEST(AdministrationTest, WhoIsKickedGivesItsLocksBackAndLeaves) {
  const std::unique_ptr<Coordinator> founder = StartFounder();
  absl::Notification left;
  CoordinatorOptions options = Member({founder->address().ToString()});
  options.on_left = [&left] { left.Notify(); };
  const std::unique_ptr<Coordinator> joiner =
      Coordinator::Create(std::move(options)).value();
  ASSERT_TRUE(joiner->Connect(LongWait()).ok());
  // The member waits for its holder.
  LockOptions releasing;
  releasing.on_change = [&joiner](const LockChange& change) {
    if (change.belief != Belief::kLost) return;
    joiner->ReleaseAsync("job", change.token, [](const absl::Status&) {});
  };
  const absl::StatusOr<HeldLock> held =
      joiner->TryLock("job", LongTtl(), releasing);
  ASSERT_TRUE(held.ok()) << held.status();
  EXPECT_TRUE(
      absl::IsFailedPrecondition(joiner->Kick(joiner->name()).status()));
  EXPECT_TRUE(absl::IsFailedPrecondition(joiner->Kick("nobody").status()));
  // The founder has the only vote.
  EXPECT_TRUE(
      absl::IsFailedPrecondition(joiner->TransferLeadership().status()));

  const absl::StatusOr<KickedMember> kicked = founder->Kick(joiner->name());
  ASSERT_TRUE(kicked.ok()) << kicked.status();
  EXPECT_EQ(kicked->member.name, joiner->name());
  EXPECT_EQ(kicked->remaining, absl::ZeroDuration());
  ASSERT_TRUE(left.WaitForNotificationWithTimeout(LongWait()));
  EXPECT_EQ(held->loss_reason(), LossReason::kKicked);
  EXPECT_TRUE(Briefly(founder->TryLock("job", LongTtl())).ok());
}

}  // namespace
}  // namespace cachalot
