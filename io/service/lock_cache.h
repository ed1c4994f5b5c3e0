#ifndef IO_SERVICE_LOCK_CACHE_H_
#define IO_SERVICE_LOCK_CACHE_H_

#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <string>

#include "absl/container/flat_hash_map.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "engine/types/ids.h"
#include "engine/types/instant.h"
#include "io/service/grant.h"

namespace cachalot {

// The locks that stay with this member between uses (LockOptions::cache). To
// the engine each is one exclusive grant, believed in, renewed and lost like
// any other. Callers get uses of it: one at a time, each under the next of the
// tokens that came with the grant, and none after a recall.
//
// Thread-safe: a caller takes a lock and puts it back in its own thread.
class LockCache {
 public:
  // The next use of the lock, if it is here under these terms, free, and
  // neither recalled nor suspect; then `on_change` is moved from. Else null.
  std::shared_ptr<Grant> Take(absl::string_view key, absl::Duration ttl,
                              absl::string_view owner, FastInstant now,
                              ChangeCallback& on_change);
  // Ends a use. False: the lock does not stay, and the caller has to release it
  // under the token of the use. REQUIRES: nobody believes in `use` any more.
  bool PutBack(const Grant& use);

  // Takes a new grant in, and returns its first use.
  std::shared_ptr<Grant> Add(std::shared_ptr<Grant> grant, absl::Duration ttl,
                             ChangeCallback on_change);
  // Passes news of a grant on to its use.
  void OnChange(const LockChange& change);
  // REQUIRES: it has the grant.
  void Remove(const Grant& grant);
  // The grant gets no further use. True: it has none now, so the caller has to
  // release it.
  bool Recall(FencingToken grant);
  // The same, but only if it has had no use since the last call.
  bool RecallIfIdle(FencingToken grant);
  // The token under which the engine knows what `token` holds: the same, unless
  // it is that of a present use. Then the grant is recalled, since what the
  // cluster does for this use must not concern the next.
  FencingToken Resolve(FencingToken token);

 private:
  struct Entry {
    std::shared_ptr<Grant> grant;
    absl::Duration ttl;
    std::shared_ptr<Grant> use;  // null: the lock is free
    uint64_t uses = 0;           // so far
    bool is_idle = false;        // since the last RecallIfIdle()
    bool is_recalled = false;

    std::shared_ptr<Grant> BeginUse(ChangeCallback on_change);
  };

  // Null unless `token` is that of a present use.
  Entry* FindUse(FencingToken token);

  // The standard library's: Debian's Abseil looks for deadlocks at each lock.
  std::mutex mutex_;
  std::map<FencingToken, Entry> entries_;  // by the token of the grant
  absl::flat_hash_map<std::string, Entry*> by_key_;
};

}  // namespace cachalot

#endif  // IO_SERVICE_LOCK_CACHE_H_
