#ifndef TESTS_ENGINE_NODE_PART_TEST_H_
#define TESTS_ENGINE_NODE_PART_TEST_H_

#include <cstdint>
#include <string>
#include <variant>
#include <vector>

#include "absl/time/time.h"
#include "engine/core/node_core.h"
#include "engine/types/features.h"
#include "engine/types/observer.h"
#include "engine/wire/codec.h"
#include "gtest/gtest.h"

namespace cachalot {

// For the tests of one part of a Node: the machines, and no other part. The
// node is member 1, and the test plays the others. Nothing retries here, so a
// rule shows even if another part would make up for it in a cluster.
class PartTest : public testing::Test, private Observer {
 protected:
  using Numbers = std::vector<int>;
  static constexpr NodeId kSelf = {1, 1};
  static constexpr NodeId kOther = {2, 2};
  static constexpr ClusterId kCluster = {7, 7};
  static constexpr ClusterId kForeign = {8, 8};
  static constexpr SlowInstant kNever = SlowInstant::Never();

  static NodeId Id(int member);
  static Address At(int member);
  static Origin StreamFrom(int member);
  static MemberFact Fact(int member, MemberState state = MemberState::kAlive);
  static std::vector<Voter> Voters(const Numbers& members);
  // Of this release.
  static Profile Announced(Profile profile = {.features = kAllFeatures});

  PartTest();
  ~PartTest() override;

  SlowInstant now() const { return core_.now.slow; }
  void Pass(absl::Duration time);

  // The members introduce themselves, which proves that they exist.
  void Meet(const Numbers& members, const Profile& profile = Announced());
  void Announce(int member, const Profile& profile);
  // By gossip. Only a member that is not known yet counts as failed at once.
  void HearOf(const MemberFact& fact);

  void Join();
  // Bootstraps a cluster in which `others` vote too, and leads it.
  void Lead(const Numbers& others = {}, Configuration configuration = {});
  // Receives a committed log from member 2.
  void Follow(const Numbers& voters, Configuration configuration = {});
  void LoseLeader() { core_.consensus.NoteEnded(now(), kOther); }
  void Receive(int from, const ConsensusMessage& message);
  void OpenSessionOf(NodeId node, absl::Duration ttl);
  void OpenOwnSession(FencingToken last_token = {});
  void Save();
  // Saves the log, has `answering_` acknowledge it, and applies it.
  void Commit();
  void Apply(const std::vector<LockCommand>& commands);
  // Passes time with heartbeats and commits. Their messages are dropped.
  void Replicate(absl::Duration time);

  // Empties the outbox, and returns its messages of one type.
  template <typename Kind>
  std::vector<Kind> TakeSent() {
    std::vector<Kind> sent;
    for (const Outgoing& outgoing : core_.out.sends) {
      if (const auto* message = std::get_if<Kind>(&outgoing.message))
        sent.push_back(*message);
    }
    core_.out.sends.clear();
    return sent;
  }
  // The same, but returns their receivers, such as "2 3".
  template <typename Kind>
  std::string TakeReceivers() {
    return TakeReceivers(
        [](const Message& sent) { return std::holds_alternative<Kind>(sent); });
  }
  template <typename Kind>
  std::vector<Kind> Observed() const {
    std::vector<Kind> found;
    for (const Observation& observation : observations_) {
      if (const auto* one = std::get_if<Kind>(&observation))
        found.push_back(*one);
    }
    return found;
  }

  NodeCore core_;
  Numbers answering_;         // Lead() sets it
  bool has_features_ = true;  // Lead() begins with kBaseFeatures

 private:
  std::string TakeReceivers(bool (*is_of_kind)(const Message&));
  void Note(absl::string_view) override {}
  void Observe(const Observation& observation) override;

  std::vector<Observation> observations_;
};

}  // namespace cachalot

#endif  // TESTS_ENGINE_NODE_PART_TEST_H_
