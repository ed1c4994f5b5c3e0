#ifndef TESTS_IO_TESTING_CONNECT_FROM_H_
#define TESTS_IO_TESTING_CONNECT_FROM_H_

#include <sys/socket.h>
#include <sys/time.h>

#include <cstdint>

#include "engine/base/check.h"
#include "engine/types/address.h"
#include "io/os/socket.h"

namespace cachalot {

// A blocking connection to `to`, on loopback, from the host 127.0.0.`host`. A
// read waits for 20 s at most.
inline FileDescriptor ConnectFrom(uint8_t host, const Address& to) {
  FileDescriptor fd(socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  const timeval patience = {.tv_sec = 20};
  setsockopt(fd.get(), SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof(patience));
  const SocketAddress source =
      ToSocketAddress(Address::V4(127, 0, 0, host, 0), AF_INET);
  const SocketAddress name = ToSocketAddress(to, AF_INET);
  CHECK(bind(fd.get(), source.get(), source.length) == 0);
  CHECK(connect(fd.get(), name.get(), name.length) == 0);
  return fd;
}

}  // namespace cachalot

#endif  // TESTS_IO_TESTING_CONNECT_FROM_H_
