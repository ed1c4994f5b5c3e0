// Programs on other machines, which connect over TLS.

#include <algorithm>
#include <map>
#include <memory>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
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
constexpr size_t kAllUnreadBytesMax = size_t{64} << 20;

size_t HandshakesMax() {
  return std::clamp<size_t>(ShareDescriptors(DescriptorsMax()).remote / 4, 1,
                            kHandshakesMax);
}

void NoteIfExpiring(ExpiringClients& clients, const SecureStream& stream) {
  if (const absl::Time now = absl::Now(); stream.peer_warn_from() <= now) {
    clients.Note(stream.peer().name, stream.peer_end(), now);
  }
}

}  // namespace

size_t LocalServer::RemoteClientsMax() {
  return std::min(kClientsMax,
                  ShareDescriptors(DescriptorsMax()).remote - HandshakesMax());
}

absl::Status LocalServer::ListenToOtherMachines() {
  if (options_.remote.IsNone()) return absl::OkStatus();
  auto listener = RemoteListener::Create(
      {.address = options_.remote,
       .security = &options_.security,
       .loop = service_->driver().loop(),
       .log = options_.log,
       .handshakes_max = HandshakesMax(),
       .on_client =
           [this](ProvedStream client) { Welcome(std::move(client)); }},
      service_->ReadClock().fast);
  if (!listener.ok()) return listener.status();
  remote_ = *std::move(listener);
  return absl::OkStatus();
}

void LocalServer::Welcome(ProvedStream client) {
  if (remote_count_ + remote_lingering_.size() >= remote_max_ &&
      !PushOut(/*is_remote=*/true)) {
    return remote_->NoteRefused(
        client.from,
        absl::StrCat(remote_max_,
                     " clients are connected, which is the limit"));
  }
  expiring_.NoteRenewed(client.secure->peer().name);
  NoteIfExpiring(expiring_, *client.secure);
  Caller caller = Caller::OfCertificate(client.secure->peer().name);
  caller.description =
      SharedBytes(absl::StrCat("certificate ", client.secure->peer().name,
                               " at ", client.from.ToString()));
  const auto connection = std::make_shared<Connection>(
      this, std::move(client.socket), std::move(caller), /*process=*/0,
      std::move(client.secure), client.from);
  if (!Add(connection)) return;
  connection->TakePlainBytes(client.said);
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
  Close();
  return false;
}

// Whoever reads leaves little: those who leave most are closed.
void LocalServer::BoundUnread() {
  std::multimap<size_t, std::shared_ptr<Connection>> by_size;
  for (const auto& [id, connection] : connections_) {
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

void LocalServer::LookAtRemote(FastInstant now) {
  remote_->OnTime(now);
  if (std::exchange(has_unread_, false)) BoundUnread();
  if (unchecked_.empty() && check_at_ <= now) {
    check_at_ = now + kCheckInterval;
    for (const auto& [id, connection] : connections_) {
      if (connection->is_remote()) unchecked_.push_back(connection);
    }
  }
  for (int i = 0; i < kChecksPerTurnMax && !unchecked_.empty(); ++i) {
    if (const auto connection = unchecked_.back().lock()) {
      if (connection->CheckTrust()) {
        NoteIfExpiring(expiring_, connection->secure());
      }
    }
    unchecked_.pop_back();
  }
}

}  // namespace cachalot
