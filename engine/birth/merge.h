#ifndef ENGINE_BIRTH_MERGE_H_
#define ENGINE_BIRTH_MERGE_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/time/time.h"
#include "engine/locks/token_counter.h"
#include "engine/types/address.h"
#include "engine/types/command.h"
#include "engine/types/ids.h"
#include "engine/types/instant.h"
#include "engine/wire/message.h"

namespace cachalot {

// What a node does about clusters of its name that have a leader as its own
// does: nobody can have wanted two (B10 and B11 of README.md in this folder).
//
// Every member remembers whom it has met, and carries what the two leaders say
// to each other: they may not reach each other themselves. A leader decides, as
// guest, when its cluster ends for another and, as host, whom it lets do so.
// Both follow from numbers in the two logs, so that nothing that is lost, late,
// repeated or forgotten here can end both.
//
// Not thread-safe. A value: a copy is independent of the original. No message
// makes a CHECK fail.
class Merge {
 public:
  // How this node's cluster stands, as of the last applied entry of its leader.
  struct Standing {
    ClusterId cluster;
    // A sole voter counts as two if it has another member, and as none if it is
    // alone and unused. Every release compares this number.
    size_t voters = 0;
    uint64_t welcome = 0;  // Succession::welcome
    FencingToken last_token;
    uint64_t token_step = TokenCounter::kStep;
    ClusterUse use;
  };
  // The part of a Standing that decides which cluster ends.
  struct Rank {
    ClusterId cluster;
    size_t voters = 0;
    ClusterUse use;
  };

  // The way to another cluster.
  struct Contact {
    // One of its members or, if only others have met it, one of ours.
    NodeId id;
    bool is_of_ours = false;
    Address address;   // where the member of the other cluster listens
    SlowInstant met;   // last
    SlowInstant told;  // when people were last told of it; set by NoteMet()
    bool is_protected = false;  // it does not end by itself
    bool merges = true;         // SplitFound::merges

    friend bool operator==(const Contact&, const Contact&) = default;
  };

  // A cluster of which nobody has been met for so long is not there any more,
  // or cannot be reached.
  static constexpr absl::Duration Memory() { return absl::Seconds(30); }
  // How long an answer is waited for until the question is asked anew. A later
  // one would say nothing of the host as it is now.
  static constexpr absl::Duration AnswerPatience() { return absl::Seconds(2); }
  // How often people are reminded of a cluster that is still met.
  static constexpr absl::Duration ReminderInterval() {
    return absl::Minutes(10);
  }
  // So many other clusters are remembered. No more are taken note of until one
  // of them is forgotten.
  static constexpr size_t kContactsMax = 8;
  // A welcome so far above ours is an invention: numbers rise by one.
  static constexpr uint64_t kWelcomeJumpMax = uint64_t{1} << 20;

  // Whether, of two clusters, the first ends for the second (B10). True in
  // at most one direction.
  static bool GivesWay(Rank first, Rank second);

  // --- For each member ------------------------------------------------------

  // True if people are to be told of that cluster: it was not known, `merges`
  // has changed, or they were told ReminderInterval() ago.
  bool NoteMet(ClusterId cluster, const Contact& contact);
  // The way to a cluster that was met; null: there is none.
  const Contact* Find(ClusterId cluster) const;
  // Forgets the clusters that have not been met for Memory(), and returns them.
  std::vector<ClusterId> TakeGone(SlowInstant now);
  // A member of this cluster now listens there, so that contact is gone.
  void NoteMemberAt(const Address& address);
  // When TakeGone() next has something to do.
  SlowInstant NextDeadline() const;
  // All that are remembered.
  const absl::btree_map<ClusterId, Contact>& contacts() const {
    return contacts_;
  }

  // --- For leaders ----------------------------------------------------------

  // Asks another cluster whether ours may end for it. `number` is drawn at
  // random. Nothing: an answer to the last question may still come.
  std::optional<MergeQuestion> Ask(SlowInstant now, const Standing& ours,
                                   ClusterId host, uint64_t number);
  // As host: what is to be committed before the guest is answered; nothing if
  // it is not to end for ours.
  std::optional<WelcomeCluster> Receive(const Standing& ours,
                                        const MergeQuestion& question);
  // To the guests whose welcome is committed now.
  std::vector<MergeAnswer> TakeAnswers(const Standing& ours);
  bool has_guests() const { return !guests_.empty(); }
  // Whether `answer` is to the last question that its host was asked, and in
  // time. Nobody else can know its number.
  bool HasAsked(SlowInstant now, const MergeAnswer& answer) const;
  // As guest: what is to be committed so that ours ends for the host; nothing
  // if it is not to end. REQUIRES: HasAsked().
  std::optional<EndCluster> Receive(const Standing& ours,
                                    const MergeAnswer& answer);
  // Another node leads now.
  void StopLeading();

 private:
  friend struct FieldAccess;  // engine/record/README.md

  struct Question {
    uint64_t number = 0;
    SlowInstant asked;
  };
  struct Guest {
    MergeQuestion question;
    uint64_t welcome = 0;  // of the command that was handed out
  };

  // At most kContactsMax.
  absl::btree_map<ClusterId, Contact> contacts_;
  // The last question to each of them, if there was one.
  absl::btree_map<ClusterId, Question> questions_;
  // Who waits until its welcome is committed. At most kContactsMax.
  absl::btree_map<ClusterId, Guest> guests_;
};

}  // namespace cachalot

#endif  // ENGINE_BIRTH_MERGE_H_
