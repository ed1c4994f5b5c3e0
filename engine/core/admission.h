#ifndef ENGINE_CORE_ADMISSION_H_
#define ENGINE_CORE_ADMISSION_H_

#include <cstdint>

#include "absl/container/btree_set.h"
#include "engine/core/node_core.h"
#include "engine/types/event.h"
#include "engine/types/options.h"
#include "engine/types/origin.h"
#include "engine/wire/codec.h"

namespace cachalot {

// Sends `list` on the stream on which a message came from `origin`.
void SendBack(NodeCore& core, NodeId to, const Origin& origin, PushPull list);
// The same for what Consensus has just answered to an Append with entries from
// `origin` (engine/consensus/README.md, rule 34).
void SendAppendRepliesBack(NodeCore& core, const Origin& origin);

// Checks each message before any machine sees it, and limits how much this node
// says to processes outside its cluster.
//
// A sender that names our cluster, or this node's id, has heard of it from a
// member or from us: neither can be guessed. All others are strangers. The
// first message of a node that looks for a cluster is a stranger's, too: a list
// of members, on a stream, addressed to no id. It is a question: it changes
// nothing here, and is answered on its stream. What the stranger then says to
// this node's id, which it knows from our answer, is believed.
class Admission {
 public:
  enum class Verdict : uint8_t {
    kDropped,        // and counted, or answered as a question
    kOwnId,          // a frame under this node's id, which is dropped too
    kMember,         // of this node's cluster
    kFormerMember,   // a list from a node without a cluster; this node has one
    kSeeker,         // neither node has a cluster
    kClusterToJoin,  // only the sender has a cluster
    kOtherCluster,
  };

  Admission(const NodeOptions& options, SlowInstant now)
      : cluster_name_(HashClusterName(options.cluster)),
        next_join_ask_(now),
        introductions_since_(now) {}

  // Also completes `origin` with what the envelope claims.
  Verdict Classify(NodeCore& core, const Envelope& envelope,
                   const Speaker& speaker, Origin& origin);
  // Answers a stranger on the stream on which it asked, mostly with the list of
  // members. A sender that then replies to our id has received it, so its
  // address is proven.
  void AnswerStranger(NodeCore& core, NodeId stranger, const Origin& origin,
                      PushPull answer);
  // Introduces this node to the sender's cluster.
  void AskToJoin(NodeCore& core, const Origin& origin);
  // Whether a member of another cluster may be addressed now.
  bool TakeTurnToAsk(SlowInstant now);
  // The other limits outlive the node's id.
  void StartOver(SlowInstant now) { next_join_ask_ = now; }

 private:
  friend struct FieldAccess;  // engine/record/README.md

  Verdict AdmitWithoutCluster(NodeCore& core, const Envelope& envelope,
                              const Origin& origin);
  void RefuseAddress(NodeCore& core, const Envelope& envelope,
                     const Origin& origin);
  void RefuseOtherName(NodeCore& core, const Envelope& envelope,
                       const Origin& origin);

  uint64_t cluster_name_;  // fixed
  // No other cluster's member is asked or told before then.
  SlowInstant next_join_ask_;
  // How many introductions of strangers were answered since
  // `introductions_since_`; both begin anew each IntroductionsPeriod().
  SlowInstant introductions_since_;
  int introductions_ = 0;
  // Who has told us another name: each is told of once. At most
  // kOtherNamesMax, never forgotten.
  absl::btree_set<Address> other_names_;
};

}  // namespace cachalot

#endif  // ENGINE_CORE_ADMISSION_H_
