#ifndef IO_SERVICE_VALUE_RESTORE_H_
#define IO_SERVICE_VALUE_RESTORE_H_

#include <cstddef>
#include <functional>
#include <string>
#include <utility>

#include "absl/container/btree_map.h"
#include "absl/time/time.h"
#include "engine/storage/backup_file.h"
#include "engine/types/ids.h"
#include "engine/types/instant.h"
#include "engine/types/request.h"

namespace cachalot {

// Its value names the last backup whose values the cluster has.
inline constexpr char kRestoreKey[] = "cachalot restore";

// Writes the values of a backup into a new cluster, with ordinary requests.
// Meanwhile it holds back the acquires and reads of this process, so that no
// cron job or queue starts without its state.
//
// Several members may have the same backup. Each first takes the lock
// kRestoreKey, and the first to finish records that there, so a member that
// starts late does not bring back a value that was erased since. A value that
// exists is never replaced. For one thread.
class ValueRestore {
 public:
  struct Options {
    std::string backup_id;
    KeptValues values;
    // Called once, when the cluster has the values. `skipped`: so many were
    // refused, or their locks were in use at other members.
    std::function<void(size_t written, size_t skipped)> on_done;
  };
  struct Engine {
    std::function<RequestId()> new_request;
    std::function<void(RequestId, Request)> submit;
    // Answers a request that was held back for too long.
    std::function<void(RequestId, Answer)> answer;
    absl::Duration request_timeout;
  };

  ValueRestore(Options options, Engine engine)
      : options_(std::move(options)), engine_(std::move(engine)) {}

  // Takes `body` and returns true if the request has to wait for the values.
  bool HoldBack(FastInstant now, RequestId request, Request& body);
  // Submits a request that is held back, or all of them.
  void LetThrough(FastInstant now, RequestId request);
  void LetAllThrough(FastInstant now);

  // False if `request` is not one of its own.
  bool OnAnswer(RequestId request, const Answer& answer);
  void OnTime(FastInstant now);
  FastInstant NextDeadline() const;

  bool is_done() const { return is_done_; }
  // For the status and for refusals.
  static std::string Describe();

 private:
  using Then = std::function<void(const Answer&)>;
  struct HeldBack {
    Request body;
    FastInstant deadline;
  };

  void Ask(Request body, Then then);
  void TakeMarker();
  void WriteMore();
  void Write(KeptValues::value_type item);
  void Finish();
  void ReleaseMarker();

  Options options_;  // `values` has those that are not begun
  const Engine engine_;
  absl::btree_map<RequestId, Then> asked_;
  absl::btree_map<RequestId, HeldBack> held_back_;
  FencingToken marker_;  // holds kRestoreKey, or is none
  // A request has failed: the rest waits for another attempt.
  bool has_failed_ = false;
  bool is_done_ = false;
  size_t written_ = 0;
  size_t skipped_ = 0;
  FastInstant next_look_;
};

}  // namespace cachalot

#endif  // IO_SERVICE_VALUE_RESTORE_H_
