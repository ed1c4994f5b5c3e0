#include "engine/lifecycle/clone_guard.h"

#include <cstddef>
#include <cstdint>
#include <variant>

#include "gtest/gtest.h"
#include "tests/engine/node/part_test.h"

namespace cachalot {
namespace {

// This process is the fifth of its directory.
class CloneGuardTest : public PartTest {
 protected:
  using enum CloneGuard::Verdict;

  CloneGuardTest() { core_.options.keeps_log = true; }

  static uint64_t Process(uint64_t starts) {
    return Witness::ProcessNumber(starts, 0);
  }
  static Envelope From(int member, const Message& message = Ping()) {
    return {.from = Id(member),
            .to = kSelf,
            .from_address = At(member),
            .message = message};
  }
  static Envelope FromCopy(int member, int address, uint64_t starts) {
    return {.from = Id(member),
            .to = kSelf,
            .from_address = At(address),
            .from_process = Process(starts)};
  }

  void Serve(const Numbers& voters = {1, 2, 3}) {
    Follow(voters);
    OpenOwnSession();
  }
  CloneGuard::Verdict Check(const Envelope& envelope, bool on_stream = true) {
    return guard_.Check(
        core_, witness_, admission_, envelope,
        {envelope.from_address, envelope.from_address, on_stream});
  }
  // The member knows a promise that this process has not found on its disk.
  CloneGuard::Verdict Object(int member, uint64_t starts) {
    Envelope objection = From(member);
    objection.to_process = Process(starts);
    objection.to_promised = {Term(9)};
    return Check(objection);
  }
  bool KeepsGossip(const MemberFact& fact, bool on_stream = true) {
    Envelope envelope = From(2, Gossip{{fact}});
    guard_.FilterGossip(core_, envelope, {At(2), At(2), on_stream});
    return !std::get<Gossip>(envelope.message).facts.empty();
  }
  // Voter 3 answers while its clone speaks from address 9.
  void RunCloneBesideVoter() {
    EXPECT_EQ(Check(FromCopy(3, 9, 2)), kDrop);
    core_.probes.OnAck(Id(3), {TakeSent<Ping>().at(0).probe});
    EXPECT_EQ(Check(FromCopy(3, 9, 2)), kDrop);
    Pass(absl::Seconds(3));
    EXPECT_EQ(Check(FromCopy(3, 9, 2)), kDrop);
  }
  size_t Duplicates() const { return guard_.ListDuplicates(core_).size(); }

  Witness witness_{Process(5), Promised(), {}};
  Admission admission_{core_.options, now()};
  CloneGuard guard_;
};

TEST_F(CloneGuardTest, ObjectsToAllFramesUnderItsIdButObjectionsAndItsOwn) {
  const auto objects = [this](const Envelope& envelope) {
    guard_.HearOwnId(core_, witness_, admission_, envelope, StreamFrom(9));
    return !TakeSent<PushPull>().empty();
  };
  EXPECT_TRUE(objects(From(1, PushPull())));
  EXPECT_TRUE(
      objects(From(1, PushPull{.is_reply = true, .members = {Fact(1)}})));
  EXPECT_FALSE(objects(From(1, PushPull{.is_reply = true})));
  EXPECT_FALSE(objects(FromCopy(1, 1, 5)));
}

TEST_F(CloneGuardTest, InServiceItBelievesItsLeaderOrAVotersEarlierKnowledge) {
  Serve();
  EXPECT_EQ(Object(2, /*starts=*/6), kGiveUp);
  EXPECT_EQ(Object(3, /*starts=*/6), kDrop) << "that may be its own clone";
  EXPECT_EQ(Object(3, /*starts=*/4), kGiveUp);
  EXPECT_EQ(Object(4, /*starts=*/4), kDrop) << "that member has no vote";
}

TEST_F(CloneGuardTest, ASoleVoterBelievesAnEarlierMemberOnlyAtFirst) {
  guard_ = CloneGuard({At(2)});
  Lead();
  OpenOwnSession();
  Meet({2, 3});
  EXPECT_EQ(Object(2, /*starts=*/6), kGiveUp);
  EXPECT_EQ(Object(3, /*starts=*/6), kDrop) << "it has joined since the start";
  EXPECT_EQ(Object(3, /*starts=*/4), kGiveUp);
  EXPECT_EQ(Check(From(2)), kAdmit);
  EXPECT_EQ(Object(2, /*starts=*/6), kDrop);
}

TEST_F(CloneGuardTest, AVoterInServiceKeepsItsStoredLogFromANonVoter) {
  Serve();
  const NodeCore serving = core_;
  const auto append_from = [&](int member) {
    const CloneGuard::Verdict verdict = Check(From(member, Append()));
    core_ = serving;
    return verdict;
  };
  EXPECT_EQ(append_from(4), kDrop);
  EXPECT_EQ(append_from(3), kAdmit);
  core_.options.keeps_log = false;
  EXPECT_EQ(append_from(4), kAdmit);
  Pass(core_.options.lease.session_ttl);
  EXPECT_EQ(append_from(4), kAdmit);
  LoseLeader();
  EXPECT_EQ(append_from(4), kAdmit);
  Receive(4, Append{.term = Term(2)});
  EXPECT_EQ(append_from(4), kAdmit) << "it is the leader";
}

TEST_F(CloneGuardTest, ALearnerTakesTheLogFromAnyMember) {
  Serve({2});
  EXPECT_EQ(Check(From(4, Append())), kAdmit);
}

TEST_F(CloneGuardTest, GossipMovesAVoterOnlyOnceItIsGoneFromItsAddress) {
  Follow({1, 2, 3});
  EXPECT_TRUE(KeepsGossip({Id(3), At(9)})) << "this node is not in service";
  OpenOwnSession();
  EXPECT_FALSE(KeepsGossip({Id(3), At(9)}));
  core_.probes.OnRefused(At(3));
  EXPECT_TRUE(KeepsGossip({Id(3), At(9)}));
}

TEST_F(CloneGuardTest, GossipAboutBothEndsOfAStreamOrANonVoterIsNotFiltered) {
  Serve();
  Meet({4});
  for (const int member : {1, 2, 4})
    EXPECT_TRUE(KeepsGossip({Id(member), At(9)})) << member;
  EXPECT_FALSE(KeepsGossip({kOther, At(9)}, /*on_stream=*/false));
}

TEST_F(CloneGuardTest, ACloneThatRanBesideAVoterDoesNotSucceedIt) {
  Serve();
  RunCloneBesideVoter();
  EXPECT_EQ(Duplicates(), 1);
  core_.probes.OnRefused(At(3));
  EXPECT_EQ(Check(FromCopy(3, 9, 2)), kDrop);
}

TEST_F(CloneGuardTest, TheDatagramsOfACloneAreKnownByTheirAddress) {
  Serve();
  RunCloneBesideVoter();
  EXPECT_EQ(Check(FromCopy(3, 9, 0), /*on_stream=*/false), kDrop);
  EXPECT_EQ(Check(From(3), /*on_stream=*/false), kAdmit);
}

TEST_F(CloneGuardTest, AnOutdatedCopyIsReportedOnceAfterThreeSeconds) {
  Serve();
  ASSERT_EQ(Check(FromCopy(3, 3, 2)), kAdmit);
  for (int second = 0; second < 6; ++second) {
    EXPECT_EQ(Check(FromCopy(3, 9, 1)), kDrop);
    EXPECT_EQ(TakeReceivers<PushPull>(), "3");
    EXPECT_EQ(Duplicates() == 1, second >= 3);
    Pass(absl::Seconds(1));
  }
  EXPECT_EQ(Observed<DuplicateFound>().size(), 1);
  Pass(absl::Seconds(30));
  Check(FromCopy(3, 9, 1));
  EXPECT_EQ(Duplicates(), 0) << "a new conflict has a new grace period";
}

TEST_F(CloneGuardTest, EachIdAndAddressIsAConflictOfItsOwn) {
  Serve();
  Check(FromCopy(2, 2, 2));
  Check(FromCopy(3, 3, 2));
  for (int round = 0; round < 2; ++round) {
    Check(FromCopy(2, 9, 1));
    Check(FromCopy(3, 9, 1));
    Check(FromCopy(3, 8, 1));
    Pass(absl::Seconds(3));
  }
  EXPECT_EQ(Duplicates(), 3);
}

}  // namespace
}  // namespace cachalot
