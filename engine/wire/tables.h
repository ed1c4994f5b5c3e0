#ifndef ENGINE_WIRE_TABLES_H_
#define ENGINE_WIRE_TABLES_H_

#include <vector>

#include "absl/types/span.h"
#include "engine/types/command.h"
#include "engine/types/memory.h"
#include "engine/types/saved_state.h"
#include "engine/wire/message.h"
#include "engine/wire/reader.h"
#include "engine/wire/wire_generated.h"
#include "engine/wire/writer.h"

// Messages, and the parts that several files need, as tables and back.
namespace cachalot::codec {

// Only for decltype: the table that a ToTable() writes.
template <typename Table>
Table TableAt(Offset<Table> offset);

// Membership: membership_codec.cc.
Offset<wire::MemberFact> ToTable(Writer& writer, const MemberFact& fact);
Offset<wire::Ping> ToTable(Writer& writer, const Ping& ping);
Offset<wire::PingRequest> ToTable(Writer& writer, const PingRequest& request);
Offset<wire::Ack> ToTable(Writer& writer, const Ack& ack);
Offset<wire::Nack> ToTable(Writer& writer, const Nack& nack);
Offset<wire::Gossip> ToTable(Writer& writer, const Gossip& gossip);
Offset<wire::PushPull> ToTable(Writer& writer, const PushPull& push_pull);

MemberFact FromTable(Reader& reader, const wire::MemberFact& fact);
Ping FromTable(Reader& reader, const wire::Ping& ping);
PingRequest FromTable(Reader& reader, const wire::PingRequest& request);
Ack FromTable(Reader& reader, const wire::Ack& ack);
Nack FromTable(Reader& reader, const wire::Nack& nack);
Gossip FromTable(Reader& reader, const wire::Gossip& gossip);
PushPull FromTable(Reader& reader, const wire::PushPull& push_pull);

// Consensus: consensus_codec.cc.
Offset<wire::Configuration> ToTable(Writer& writer,
                                    const Configuration& configuration);
Offset<wire::VoteRequest> ToTable(Writer& writer, const VoteRequest& request);
Offset<wire::VoteReply> ToTable(Writer& writer, const VoteReply& reply);
Offset<wire::Append> ToTable(Writer& writer, const Append& append);
Offset<wire::AppendReply> ToTable(Writer& writer, const AppendReply& reply);
Offset<wire::SnapshotChunk> ToTable(Writer& writer, const SnapshotChunk& chunk);
Offset<wire::SnapshotReply> ToTable(Writer& writer, const SnapshotReply& reply);
Offset<wire::TimeoutNow> ToTable(Writer& writer, const TimeoutNow& timeout);
Offset<wire::LeaveIntent> ToTable(Writer& writer, const LeaveIntent& intent);
Offset<wire::LeaveReply> ToTable(Writer& writer, const LeaveReply& reply);

Configuration FromTable(Reader& reader,
                        const wire::Configuration& configuration);
VoteRequest FromTable(Reader& reader, const wire::VoteRequest& request);
VoteReply FromTable(Reader& reader, const wire::VoteReply& reply);
Append FromTable(Reader& reader, const wire::Append& append);
AppendReply FromTable(Reader& reader, const wire::AppendReply& reply);
SnapshotChunk FromTable(Reader& reader, const wire::SnapshotChunk& chunk);
SnapshotReply FromTable(Reader& reader, const wire::SnapshotReply& reply);
TimeoutNow FromTable(Reader& reader, const wire::TimeoutNow& timeout);
LeaveIntent FromTable(Reader& reader, const wire::LeaveIntent& intent);
LeaveReply FromTable(Reader& reader, const wire::LeaveReply& reply);

// Requests and their replies: client_codec.cc.
Offset<wire::Forward> ToTable(Writer& writer, const Forward& forward);
Offset<wire::Replies> ToTable(Writer& writer, const Replies& replies);
Offset<wire::Redirect> ToTable(Writer& writer, const Redirect& redirect);

Forward FromTable(Reader& reader, const wire::Forward& forward);
Replies FromTable(Reader& reader, const wire::Replies& replies);
Redirect FromTable(Reader& reader, const wire::Redirect& redirect);

// The messages of births (engine/birth): birth_codec.cc.
Offset<wire::VotingRecord> ToTable(Writer& writer, const VotingRecord& votes);
Offset<wire::BirthInvitation> ToTable(Writer& writer,
                                      const BirthInvitation& invitation);
Offset<wire::BirthAcceptance> ToTable(Writer& writer,
                                      const BirthAcceptance& acceptance);

VotingRecord FromTable(Reader& reader, const wire::VotingRecord& votes);
BirthInvitation FromTable(Reader& reader,
                          const wire::BirthInvitation& invitation);
BirthAcceptance FromTable(Reader& reader,
                          const wire::BirthAcceptance& acceptance);

// The messages of clusters that meet (engine/birth/merge.h): merge_codec.cc.
Offset<wire::ClusterMet> ToTable(Writer& writer, const ClusterMet& met);
Offset<wire::MergeQuestion> ToTable(Writer& writer,
                                    const MergeQuestion& question);
Offset<wire::MergeAnswer> ToTable(Writer& writer, const MergeAnswer& answer);
Offset<wire::ClusterEnded> ToTable(Writer& writer, const ClusterEnded& ended);

ClusterMet FromTable(Reader& reader, const wire::ClusterMet& met);
MergeQuestion FromTable(Reader& reader, const wire::MergeQuestion& question);
MergeAnswer FromTable(Reader& reader, const wire::MergeAnswer& answer);
ClusterEnded FromTable(Reader& reader, const wire::ClusterEnded& ended);

// A list of commands. FlatBuffers stores a vector of unions as two vectors: one
// of kinds and one of tables. Both are fields of Commands and of Forward.
struct CommandVectors {
  Offset<Vector<wire::LockCommand>> kinds;
  Offset<Vector<Offset<void>>> tables;
};

CommandVectors ToVectors(Writer& writer,
                         absl::Span<const LockCommand> commands);
std::vector<LockCommand> FromVectors(Reader& reader,
                                     const Vector<wire::LockCommand>* kinds,
                                     const Vector<Offset<void>>* tables);

}  // namespace cachalot::codec

#endif  // ENGINE_WIRE_TABLES_H_
