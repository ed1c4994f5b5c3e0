#include "io/local/lingering_sockets.h"

#include <sys/epoll.h>
#include <sys/socket.h>

#include <array>
#include <cerrno>
#include <utility>

namespace cachalot {

LingeringSockets::~LingeringSockets() {
  while (CloseOldest()) continue;
}

void LingeringSockets::Add(FileDescriptor socket, FastInstant now) {
  shutdown(socket.get(), SHUT_WR);
  const auto place = sockets_.emplace(sockets_.end());
  place->owner = this;
  place->place = place;
  place->descriptor = std::move(socket);
  place->deadline = now + kTimeMax;
  if (!loop_.Add(place->descriptor.get(), EPOLLIN, &*place).ok()) Close(*place);
}

void LingeringSockets::OnTime(FastInstant now) {
  while (!sockets_.empty() && sockets_.front().deadline <= now) CloseOldest();
}

bool LingeringSockets::CloseOldest() {
  if (sockets_.empty()) return false;
  Close(sockets_.front());
  return true;
}

void LingeringSockets::Close(Socket& socket) {
  loop_.Remove(socket.descriptor.get());
  sockets_.erase(socket.place);
}

// One read in each turn, so that a long body delays no other client.
void LingeringSockets::Socket::OnReady(uint32_t /*events*/) {
  std::array<char, size_t{32} << 10> discarded;
  const ssize_t count =
      recv(descriptor.get(), discarded.data(), discarded.size(), 0);
  if (count > 0 || (count < 0 && (errno == EAGAIN || errno == EINTR))) return;
  owner->Close(*this);
}

}  // namespace cachalot
