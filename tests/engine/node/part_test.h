#ifndef TESTS_ENGINE_NODE_PART_TEST_H_
#define TESTS_ENGINE_NODE_PART_TEST_H_

#include <optional>
#include <variant>
#include <vector>

#include "engine/core/node_core.h"
#include "engine/wire/codec.h"
#include "gtest/gtest.h"

namespace cachalot {

// For the tests of one part of a Node: the machines, and no other part.
class PartTest : public testing::Test {
 protected:
  static constexpr NodeId kSelf = {1, 1};
  static constexpr NodeId kOther = {2, 2};
  static constexpr ClusterId kCluster = {7, 7};
  static Address At(uint8_t host) { return Address::V4(10, 0, 0, host, 7946); }
  static Origin StreamFrom(uint8_t host) {
    return {At(host), At(host), /*on_stream=*/true};
  }

  void Pass(absl::Duration time) {
    core_.now = {core_.now.slow + time, core_.now.fast + time};
  }
  void Join() {
    core_.identity.cluster = kCluster;
    core_.phase = Phase::kMember;
  }
  // Makes the node the only voter, and so the leader.
  void Lead() {
    Join();
    core_.consensus.SetOpening(
        EncodeCommands({BeginTerm{.token_base = FencingToken(1)}}));
    core_.consensus.Found(
        core_.now.slow,
        {.voters = {{kSelf, At(1)}}, .session_ttl_max = absl::Seconds(10)},
        core_.out);
    Commit();
  }
  void OpenSessionOf(NodeId node, absl::Duration ttl) {
    core_.consensus.Propose(
        core_.now.slow,
        EncodeCommands({OpenSession{.session = {node, 1}, .ttl = ttl}}));
  }
  void Save() {
    while (const std::optional<SaveState> order =
               core_.consensus.Flush(core_.now.slow, core_.out)) {
      core_.consensus.NoteSaved(core_.now.slow, order->save, core_.out);
    }
  }
  void Commit() {
    Save();
    while (core_.consensus.NextCommitted() != nullptr) {
      core_.replica.ApplyNext(core_.consensus);
    }
  }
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

  NodeCore core_{
      {.name = "n1", .address = At(1)},
      {SlowInstant() + absl::Hours(1), FastInstant() + absl::Hours(1)},
      {.node = kSelf}};
};

}  // namespace cachalot

#endif  // TESTS_ENGINE_NODE_PART_TEST_H_
