#ifndef TESTS_ENGINE_NODE_SCRIPTED_NODE_TEST_H_
#define TESTS_ENGINE_NODE_SCRIPTED_NODE_TEST_H_

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <utility>
#include <variant>
#include <vector>

#include "engine/node/node.h"
#include "engine/wire/codec.h"
#include "engine/wire/parcel.h"
#include "gtest/gtest.h"
#include "tests/engine/node/part_test.h"

namespace cachalot {

// A whole Node as member 1, with a disk. The test plays the other members.
// `core_` only holds the node's options, the time, and the messages it sent.
class ScriptedNodeTest : public PartTest {
 protected:
  ScriptedNodeTest() {
    core_.options.keeps_log = true;
    Remember({.starts = 2, .cluster = kCluster});
  }

  static Entry EntryOf(const Numbers& voters,
                       Configuration configuration = {}) {
    configuration.voters = Voters(voters);
    return {.term = Term(1),
            .kind = EntryKind::kConfiguration,
            .payload = SharedBytes(EncodeConfiguration(configuration))};
  }
  static SavedState Disk(const Numbers& voters,
                         uint32_t features = kAllFeatures) {
    return {.identity = {kSelf, kCluster, FencingToken(1)},
            .term = Term(1),
            .entries = {EntryOf(voters, {.session_ttl_max = absl::Seconds(10),
                                         .features = features})}};
  }
  // Commits the log of Disk(), followed by `entries`.
  static Append Committed(const std::vector<Entry>& entries = {}) {
    return {.term = Term(1),
            .previous_index = LogIndex(1),
            .previous_term = Term(1),
            .commit = LogIndex(1 + entries.size()),
            .entries = entries};
  }
  static FrameReceived Frame(const Envelope& envelope) {
    return {envelope.from_address, Encode(envelope)};
  }
  Envelope From(int member, const Message& message,
                ClusterId cluster = kCluster) const {
    return {.cluster_name = HashClusterName(kDefaultCluster),
            .cluster = cluster,
            .from = Id(member),
            .to = node_->id(),
            .from_address = At(member),
            .profile = Announced(),
            .message = message};
  }

  void Remember(const Memory& memory) { core_.options.memory = memory; }
  void Start(const std::optional<SavedState>& saved = std::nullopt,
             const Boxed<Backup>& restore = {}) {
    node_ = std::make_unique<Node>(
        Node::Create(core_.options, core_.now, saved, restore).value());
    core_.out.sends.clear();
    actions_.clear();
  }
  // As the only voter.
  void StartAsLeader() {
    Start(Disk({1}));
    RunFor(absl::Seconds(1));
    ASSERT_TRUE(node_->consensus().leads());
  }
  // With a session. Member 2 leads.
  void StartAsFollower(const SavedState& saved = Disk({1, 2, 3})) {
    Start(saved);
    RunFor(absl::Milliseconds(1));
    Greet(2);
    Greet(3);
    Hear(2, Committed());
    GrantSession();
    ASSERT_TRUE(node_->client().has_session());
    core_.out.sends.clear();
  }

  void Step(const Event& event) {
    for (const Action& action : node_->Step(core_.now, event)) {
      actions_.push_back(action);
      Post(std::get_if<SendFrame>(&action));
      Post(std::get_if<AnswerFrame>(&action));
      Post(std::get_if<SendDatagram>(&action));
      const auto* const order = std::get_if<SaveState>(&action);
      if (order != nullptr && !is_disk_hung_) unsaved_ = order->save;
    }
  }
  // Also ends the turn and completes its saves. No time passes.
  void Deliver(const Event& event) {
    Step(event);
    Step(TurnEnded());
    if (unsaved_ != SaveId())
      Deliver(StateSaved{std::exchange(unsaved_, SaveId())});
  }
  absl::Duration TimeToDeadline() const {
    return node_->NextDeadline().Until(core_.now);
  }
  void RunFor(absl::Duration time) {
    for (const SlowInstant end = now() + time; now() < end;) {
      Pass(std::clamp(TimeToDeadline(), absl::ZeroDuration(), end - now()));
      Deliver(TimeAdvanced());
    }
  }

  void Hear(int member, const Message& message, ClusterId cluster = kCluster) {
    Deliver(Frame(From(member, message, cluster)));
  }
  void Greet(int member, ClusterId cluster = kCluster) {
    Hear(member,
         PushPull{.is_reply = true,
                  .is_led = !cluster.IsNone(),
                  .members = {Fact(member)}},
         cluster);
  }
  void RefuseStream(int member) {
    Deliver(LinkChanged{.peer = At(member), .is_refused = true});
  }
  void GrantSession() {
    Hear(2, Replies{.replies = {{.kind = Reply::Kind::kOpened,
                                 .session = node_->client().session(),
                                 .features = kAllFeatures}}});
  }
  void Submit(const Request& request) {
    Deliver(RequestSubmitted{RequestId(++requests_), request});
  }

  // All actions of one type since the start.
  template <typename Kind>
  std::vector<Kind> Ordered() const {
    std::vector<Kind> found;
    for (const Action& action : actions_) {
      if (const auto* one = std::get_if<Kind>(&action)) found.push_back(*one);
    }
    return found;
  }
  template <typename Kind>
  Kind Last() const {
    const std::vector<Kind> all = Ordered<Kind>();
    return all.at(all.size() - 1);
  }

  std::unique_ptr<Node> node_;
  Actions actions_;
  bool is_disk_hung_ = false;

 private:
  // Names the receiver by its address. Parcels are dropped.
  template <typename Send>
  void Post(const Send* send) {
    if (send == nullptr || DecodeParcel(send->bytes).has_value()) return;
    core_.out.Send({.to = Id(send->to.ip.back()),
                    .message = Decode(send->bytes).value().message});
  }

  SaveId unsaved_;
  uint64_t requests_ = 0;
};

}  // namespace cachalot

#endif  // TESTS_ENGINE_NODE_SCRIPTED_NODE_TEST_H_
