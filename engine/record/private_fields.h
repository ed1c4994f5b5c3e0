#ifndef ENGINE_RECORD_PRIVATE_FIELDS_H_
#define ENGINE_RECORD_PRIVATE_FIELDS_H_

#include <cstddef>

#include "engine/node/node.h"
#include "engine/record/fields.h"

namespace cachalot {

// If a number is wrong, the compiler says the right one.
#define CACHALOT_PRIVATE_FIELDS(Class, count) \
  template <>                                 \
  inline constexpr size_t kPrivateFields<Class> = (count)
CACHALOT_PRIVATE_FIELDS(AdminRequests, 2);
CACHALOT_PRIVATE_FIELDS(Admission, 5);
CACHALOT_PRIVATE_FIELDS(AnswerLimit, 4);
CACHALOT_PRIVATE_FIELDS(Birth, 13);
CACHALOT_PRIVATE_FIELDS(Client, 47);
CACHALOT_PRIVATE_FIELDS(ClosedSessions, 2);
CACHALOT_PRIVATE_FIELDS(Consensus, 37);
CACHALOT_PRIVATE_FIELDS(GossipQueue, 4);
CACHALOT_PRIVATE_FIELDS(Holders, 2);
CACHALOT_PRIVATE_FIELDS(LeaderDuties, 6);
CACHALOT_PRIVATE_FIELDS(LockHistory, 6);
CACHALOT_PRIVATE_FIELDS(LockTable, 12);
CACHALOT_PRIVATE_FIELDS(LockTableDecoder, 9);
CACHALOT_PRIVATE_FIELDS(Locks, 13);
CACHALOT_PRIVATE_FIELDS(Log, 7);
CACHALOT_PRIVATE_FIELDS(LossProof, 7);
CACHALOT_PRIVATE_FIELDS(MajorityWatch, 8);
CACHALOT_PRIVATE_FIELDS(MemberList, 4);
CACHALOT_PRIVATE_FIELDS(MemberProofs, 2);
CACHALOT_PRIVATE_FIELDS(Membership, 31);
CACHALOT_PRIVATE_FIELDS(Memos, 5);
CACHALOT_PRIVATE_FIELDS(Merge, 3);
CACHALOT_PRIVATE_FIELDS(Metadata, 7);
CACHALOT_PRIVATE_FIELDS(Node, 37);
CACHALOT_PRIVATE_FIELDS(NodeCore, 16);
CACHALOT_PRIVATE_FIELDS(Probe, 9);
CACHALOT_PRIVATE_FIELDS(QuorumMonitor, 4);
CACHALOT_PRIVATE_FIELDS(ReadQueue, 5);
CACHALOT_PRIVATE_FIELDS(Relays, 1);
CACHALOT_PRIVATE_FIELDS(Replica, 8);
CACHALOT_PRIVATE_FIELDS(RequestRouter, 6);
CACHALOT_PRIVATE_FIELDS(Roster, 4);
CACHALOT_PRIVATE_FIELDS(Rota, 2);
CACHALOT_PRIVATE_FIELDS(Sender, 2);
CACHALOT_PRIVATE_FIELDS(Sessions, 5);
CACHALOT_PRIVATE_FIELDS(SplitResolver, 3);
CACHALOT_PRIVATE_FIELDS(Survivors, 7);
CACHALOT_PRIVATE_FIELDS(Suspicion, 6);
CACHALOT_PRIVATE_FIELDS(Watches, 8);
CACHALOT_PRIVATE_FIELDS(Witness, 8);
#undef CACHALOT_PRIVATE_FIELDS
template <typename Slot, typename Value>
inline constexpr size_t kPrivateFields<SlotPool<Slot, Value>> = 3;

}  // namespace cachalot

#endif  // ENGINE_RECORD_PRIVATE_FIELDS_H_
