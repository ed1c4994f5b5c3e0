#ifndef TESTS_FUZZ_FORGER_H_
#define TESTS_FUZZ_FORGER_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "engine/node/node.h"
#include "engine/types/address.h"
#include "engine/types/cluster_time.h"
#include "engine/types/command.h"
#include "engine/types/features.h"
#include "engine/types/ids.h"
#include "engine/types/request.h"
#include "engine/types/saved_state.h"
#include "engine/wire/message.h"
#include "tests/engine/wire/message_generator.h"
#include "tests/fuzz/tape.h"

namespace cachalot {

// Forges messages and requests; the tape makes all decisions. Numbers are close
// to those of the receiving node, such as its term or its last index plus or
// minus a few, because the node would refuse uniformly random numbers at once.
class Forger : private MessageGenerator {
 public:
  static constexpr uint64_t kPeers = 4;

  // Both outlive the forger.
  Forger(Tape* tape, const Node* node)
      : MessageGenerator(0), tape_(*tape), node_(*node) {}

  static NodeId PeerId(uint64_t peer) { return {.high = 7, .low = peer}; }
  static Address PeerAddress(uint64_t peer) {
    return Address::V4(10, 9, 0, static_cast<uint8_t>(peer), 7946);
  }
  static ClusterId OtherCluster() { return {.high = 3, .low = 3}; }

  // A message that passes the codec. Usually it is of the node's cluster,
  // addressed to the node, and from a peer.
  Envelope DrawEnvelope();
  Request DrawRequest(
      const std::vector<std::pair<std::string, FencingToken>>& granted);
  // A valid first append of a leader to a node that has just joined: peer 1
  // leads, and peers 1 and 2 and the node are the voters.
  Append DrawFirstAppend();
  absl::Duration DrawDuration();

 private:
  uint64_t Between(uint64_t low, uint64_t high) override;
  // A node rightly refuses to restart with features that it lacks.
  uint64_t DrawBits() override { return DrawNumber() & kAllFeatures; }
  // A node ignores most of what comes without kBaseFeatures.
  uint32_t DrawFeatures() override {
    return Between(0, 7) == 7 ? static_cast<uint32_t>(DrawBits())
                              : kAllFeatures;
  }
  uint64_t DrawNumber() override { return DrawNear(1); }
  uint64_t DrawOrdinal() override { return DrawNear(4); }
  uint64_t DrawOffset() override {
    return std::min(DrawNear(node_.table().Encode().size()),
                    limits::kSnapshotBytesMax);
  }
  NodeId DrawNode() override;
  ClusterId DrawCluster() override;
  Address DrawAddress() override;
  Term DrawTerm() override;
  LogIndex DrawIndex() override;
  Term DrawTermAt(LogIndex index) override;
  ClusterTime DrawTime() override;
  absl::Duration DrawDuration(absl::Duration low, absl::Duration high) override;
  std::vector<Voter> DrawVoters() override;
  MemberFact DrawFact() override;
  std::vector<std::string> DrawNames() override;
  SessionId DrawSession() override;
  FencingToken DrawTokenUpTo(uint64_t max) override;
  std::string DrawBytes(size_t size_min, size_t size_max) override;
  Entry DrawEntry() override;
  SnapshotChunk DrawChunk() override;

  std::string DrawTable();
  NodeId DrawPeer() { return PeerId(1 + tape_.Below(kPeers)); }
  // A number near `middle`, or near an end of the range.
  uint64_t DrawNear(uint64_t middle);
  ClusterTime DrawTimeAt(LogIndex index);

  Tape& tape_;
  const Node& node_;
};

}  // namespace cachalot

#endif  // TESTS_FUZZ_FORGER_H_
