#ifndef IO_OS_DESCRIPTORS_H_
#define IO_OS_DESCRIPTORS_H_

#include <cstddef>

namespace cachalot {

// How many descriptors each kind of connection may take of those that this
// process may open. Nobody can use up another's share, whoever connects how
// often: local programs cannot shut out peers, nor strangers local programs,
// and a quarter is left to the rest of the process. Clients from other machines
// take up to half of that. Beyond the first 4096 descriptors, local programs
// get five eighths, since they can be far more numerous than peers.
struct DescriptorShares {
  size_t links = 0;     // streams to peers
  size_t incoming = 0;  // streams from peers
  size_t local = 0;     // programs at the local socket
  size_t remote = 0;    // clients from other machines, with their handshakes
};

// REQUIRES: `descriptors_max` is the process's limit, at least 16.
constexpr DescriptorShares ShareDescriptors(size_t descriptors_max) {
  constexpr size_t kSharedEqually = 4096;
  const size_t beyond =
      descriptors_max > kSharedEqually ? descriptors_max - kSharedEqually : 0;
  const size_t share = (descriptors_max - beyond) / 4 + beyond / 8;
  return {.links = share,
          .incoming = share,
          .local = share + beyond / 2,
          .remote = share / 2};
}

// This process's soft limit (RLIMIT_NOFILE) as it is now, between 16 and a
// million.
size_t DescriptorsMax();

}  // namespace cachalot

#endif  // IO_OS_DESCRIPTORS_H_
