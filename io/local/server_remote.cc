// Programs on other machines.
//
// When a Unix socket closes, its process is gone. When a TCP connection breaks,
// its process may work on, and hear nothing. So such a program holds a short
// lease from this member (Promise()), as this member holds one from the
// cluster, and its lock is not given back before that lease has run out. A
// portable lock is never given back for it: this member only stops following
// it.

#include <algorithm>
#include <map>
#include <memory>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "io/local/connection.h"
#include "io/local/server.h"
#include "io/os/descriptors.h"

namespace cachalot {
namespace {

// Or fewer: a share of the descriptors.
constexpr size_t kClientsMax = 4096;
constexpr size_t kHandshakesMax = 1024;
// After a reload each takes the check of a signature.
constexpr int kChecksPerTurnMax = 32;
constexpr absl::Duration kCheckInterval = absl::Seconds(1);
constexpr int kEndsPerTurnMax = 1024;
constexpr size_t kAllUnreadBytesMax = size_t{64} << 20;

}  // namespace

absl::Status LocalServer::ListenToOtherMachines() {
  if (options_.remote.IsNone()) return absl::OkStatus();
  if (service_->driver().options().lease.leave_timeout < absl::Seconds(1)) {
    return absl::InvalidArgumentError(
        "--clients needs a --leave-timeout of at least 1s, because the leases "
        "of remote clients must be shorter than that timeout");
  }
  const size_t share = ShareDescriptors(DescriptorsMax()).remote;
  const size_t handshakes = std::clamp<size_t>(share / 4, 1, kHandshakesMax);
  remote_max_ = std::min(kClientsMax, share - handshakes);
  auto listener = RemoteListener::Create(
      {.address = options_.remote,
       .security = &options_.security,
       .loop = service_->driver().loop(),
       .log = options_.log,
       .handshakes_max = handshakes,
       .on_client =
           [this](ProvedStream client) { Welcome(std::move(client)); }},
      service_->ReadClock().fast);
  if (!listener.ok()) return listener.status();
  remote_ = *std::move(listener);
  return absl::OkStatus();
}

void LocalServer::Welcome(ProvedStream client) {
  if (remote_count_ >= remote_max_ && !PushOutIdle(/*is_remote=*/true)) {
    return remote_->NoteRefused(
        client.from,
        absl::StrCat(remote_max_,
                     " clients are connected, which is the limit"));
  }
  Caller caller = Caller::OfCertificate(client.secure->peer().name);
  caller.description =
      SharedBytes(absl::StrCat("certificate ", client.secure->peer().name,
                               " at ", client.from.ToString()));
  const auto connection = std::make_shared<Connection>(
      this, std::move(client.socket), std::move(caller),
      std::move(client.secure), client.from);
  if (!Add(connection)) return;
  connection->TakeBytes(client.said);
  connection->Flush();
}

bool LocalServer::Connection::CheckTrust() {
  if (is_closed_) return false;
  if (!is_remote() || secure_->StillTrusts(server_->options_.security)) {
    return true;
  }
  // A client whose certificate was not renewed is reported when it reconnects.
  if (!secure_->IsPeerExpired())
    server_->remote_->NoteRefused(from_, secure_->problem());
  OrphanGrants();
  Close();
  return false;
}

void LocalServer::Connection::OrphanGrants() {
  std::erase_if(grants_, [this](const std::shared_ptr<Grant>& grant) {
    Taken* const taken = server_->taken_.Find(grant->token());
    if (taken == nullptr) return false;
    taken->is_orphan = true;
    server_->ending_.emplace(taken->promised_until, grant->token());
    return true;
  });
}

absl::Duration LocalServer::Promise(Taken& taken) {
  const Now now = service_->ReadClock();
  const LeaseOptions& lease = service_->lease();
  // No agent can end a portable grant before its lease.
  if (taken.holder != 0) return taken.grant->PromiseRemaining(now.fast, lease);
  absl::Duration left = taken.grant->Remaining(now.fast);
  // A program that is paused does not hear that this member leaves. With a
  // shorter leave_timeout, no useful promise could be made to it.
  const bool counts_on_promise =
      taken.polls ||
      (taken.releases_itself && lease.leave_timeout >= absl::Seconds(1));
  if (!taken.taker->is_remote() && !counts_on_promise) return left;
  // A member that leaves waits for its holders for leave_timeout, on a clock
  // that may be slewed by a tenth.
  left = std::min(left, lease.leave_timeout * 4 / 5);
  if (taken.is_ending) {
    left =
        std::clamp(taken.promised_until - now.slow, absl::ZeroDuration(), left);
  } else {
    taken.promised_until = std::max(taken.promised_until, now.slow + left);
  }
  // Our clock may be fast, and the taker's slow.
  return left - left * 2 * lease.rate_bound_ppm / 1'000'000;
}

void LocalServer::EndAfterPromise(Taken& taken) {
  if (std::exchange(taken.is_ending, true)) return;
  service_->StopRenewing(*taken.grant);
  ending_.emplace(taken.promised_until, taken.grant->token());
}

// Whoever reads leaves little: those who leave most are closed.
void LocalServer::BoundUnread() {
  std::multimap<size_t, std::shared_ptr<Connection>> by_size;
  for (const std::shared_ptr<Connection>& connection : connections_) {
    if (!connection->is_remote() || connection->unread_bytes() == 0) continue;
    by_size.emplace(connection->unread_bytes(), connection);
  }
  size_t sum = 0;
  for (const auto& [bytes, connection] : by_size) {
    sum += bytes;
    if (sum <= kAllUnreadBytesMax) continue;
    remote_->NoteRefused(connection->from(),
                         "the client is not reading its replies");
    connection->Close();
  }
}

void LocalServer::LookAtRemote() {
  const Now now = service_->ReadClock();
  remote_->OnTime(now.fast);
  if (std::exchange(has_unread_, false)) BoundUnread();
  if (unchecked_.empty() && check_at_ <= now.fast) {
    check_at_ = now.fast + kCheckInterval;
    unchecked_.assign(connections_.begin(), connections_.end());
  }
  for (int i = 0; i < kChecksPerTurnMax && !unchecked_.empty(); ++i) {
    if (const auto connection = unchecked_.back().lock()) {
      connection->CheckTrust();
    }
    unchecked_.pop_back();
  }
  for (int i = 0; i < kEndsPerTurnMax && !ending_.empty(); ++i) {
    const auto [end, token] = *ending_.begin();
    if (end > now.slow) break;
    ending_.erase(ending_.begin());
    Taken* const taken = taken_.Find(token);
    if (taken == nullptr || !(taken->is_ending || taken->is_orphan)) continue;
    if (taken->promised_until > now.slow) {
      ending_.emplace(taken->promised_until, token);
      continue;
    }
    taken->is_ending = true;
    if (std::exchange(taken->is_given_back, true)) continue;
    service_->Release({.key = taken->grant->key(), .token = token},
                      [](const Answer&) {}, {.is_lost = true});
  }
}

}  // namespace cachalot
