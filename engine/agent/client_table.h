#ifndef ENGINE_AGENT_CLIENT_TABLE_H_
#define ENGINE_AGENT_CLIENT_TABLE_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/container/btree_set.h"
#include "engine/agent/agent_outbox.h"
#include "engine/agent/grant_terms.h"
#include "engine/agent/shares.h"
#include "engine/base/chunked_map.h"
#include "engine/base/shared_bytes.h"
#include "engine/base/unrecorded.h"

namespace cachalot {

// One connection of a client, from its first request until it has ended and
// nothing depends on it.
struct ClientConnection {
  ConnectionId id;
  ClientIdentity identity;
  SharedBytes description;         // AcquireRequest::client
  std::vector<std::string> names;  // ClientConnected::names
  bool is_unrestricted = false;    // the access rules allow it everything
  bool is_open = true;
  bool has_lifeline = false;  // the driver reports the program's death
  // The process at its other end is the program, so the kernel closes it when
  // that ends.
  bool is_direct = false;
  bool is_dead = false;
  // It can send requests while others wait, and has sent a greeting. So it
  // greets regularly while it waits.
  bool greets = false;
  FastInstant heard_at;  // when it was opened, or its last request arrived

  // Calls, lapsed grants and ended shared leases that still name it.
  size_t pins = 0;
  // Its acquires and watches, by ClientRequest::id.
  ChunkedMap<uint64_t, RequestId> waits;
  ChunkedMap<RequestId, std::monostate>
      background;  // see AcquireCall::lifeline
  ChunkedMap<FencingToken, std::monostate> bound;
  size_t named = 0;    // grants with this Custody::named_by
  size_t charged = 0;  // descriptors that count against its caller's share

  // The release of `bound` goes on after this token at `sweep_at`.
  FencingToken swept;
  SlowInstant sweep_at = SlowInstant::Never();
  SlowInstant next_sweep_at;  // when what this sweep has left is due

  // A digest takes longer than the rest of a request, and a client rarely
  // changes its secret.
  struct Digests {
    std::string name;
    uint64_t secret = 0;
    uint64_t holder = 0;  // zero: none yet
    uint64_t concealed = 0;
  };
  Unrecorded<Digests> last_digests;

  // It waits for a lock, or is bound to one.
  bool is_in_use() const {
    return !waits.empty() || !background.empty() || !bound.empty();
  }
  // Its program is known to be there.
  bool is_alive() const { return !is_dead && (is_open || has_lifeline); }
};

// The connections of an agent's clients. Between steps, a connection's
// descriptors count against its caller's share exactly while it is in use.
class ClientTable {
 public:
  ClientConnection& Add(ConnectionId id, const ClientIdentity& identity,
                        SharedBytes description);
  // Null if there is none.
  ClientConnection* Find(ConnectionId id);
  const ClientConnection* Find(ConnectionId id) const;
  const std::map<ConnectionId, ClientConnection>& all() const {
    return clients_;
  }

  static Resource ResourceOf(const ClientConnection& client) {
    return client.identity.is_remote() ? Resource::kRemoteConnections
                                       : Resource::kLocalConnections;
  }
  static size_t DescriptorsOf(const ClientConnection& client) {
    return client.has_lifeline ? 2 : 1;
  }
  // To be called after a change of `client`. Charges its descriptors while it
  // waits or is bound to a lock, and removes it if it is of no more use.
  void Settle(ClientConnection& client, Shares& shares, AgentOutbox& outbox);

  // Never() cancels the sweep.
  void SweepAt(ClientConnection& client, SlowInstant at);
  std::vector<ConnectionId> ListSweepsDue(SlowInstant now) const;
  // The first sweep that is due after `now`.
  SlowInstant NextSweep(SlowInstant now) const;

 private:
  friend struct FieldAccess;  // engine/record/README.md

  std::map<ConnectionId, ClientConnection> clients_;
  absl::btree_set<std::pair<SlowInstant, ConnectionId>> sweeps_;
};

}  // namespace cachalot

#endif  // ENGINE_AGENT_CLIENT_TABLE_H_
