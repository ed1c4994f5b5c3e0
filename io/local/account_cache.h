#ifndef IO_LOCAL_ACCOUNT_CACHE_H_
#define IO_LOCAL_ACCOUNT_CACHE_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"

namespace cachalot {

// The ids of users and groups, looked up in the background, because a directory
// server may never answer. An account is "user:NAME" or "group:NAME".
//
// An account has at most one lookup under way, which delays no other while
// fewer than kThreadsMax hang. The destructor waits for none. Thread-safe.
class AccountCache {
 public:
  static constexpr size_t kThreadsMax = 32;

  AccountCache();
  ~AccountCache();
  AccountCache(const AccountCache&) = delete;
  AccountCache& operator=(const AccountCache&) = delete;

  // Looks the `accounts` up again, and forgets all others. Waits until each
  // lookup has ended or has taken `timeout`.
  void Refresh(const std::vector<std::string>& accounts,
               absl::Duration timeout);

  // The latest answer. Never waits.
  // Errors: those of LookUpAccount(); Unavailable (there is no answer yet, or
  // the next one is overdue).
  absl::StatusOr<uint32_t> Find(const std::string& account) const;

 private:
  struct State;

  const std::shared_ptr<State> state_;  // shared with the threads
};

// Asks the name service, and waits for it. Errors: InvalidArgument (unknown).
absl::StatusOr<uint32_t> LookUpAccount(const std::string& account);

}  // namespace cachalot

#endif  // IO_LOCAL_ACCOUNT_CACHE_H_
