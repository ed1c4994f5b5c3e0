#ifndef TOOLS_DEV_BENCHMARK_DELAYED_LOOPBACK_H_
#define TOOLS_DEV_BENCHMARK_DELAYED_LOOPBACK_H_

#include <thread>

#include "absl/status/statusor.h"
#include "absl/time/time.h"

namespace cachalot::tools {

// Moves this process into a network of its own, in which each packet to
// 127.0.0.1 takes half of `round_trip`. Its later children share that network.
// The packets pass through the returned thread, and are lost once it has ended.
//
// It uses a TUN device, because the kernels of many virtual machines lack
// netem.
//
// REQUIRES: the process has one thread.
// Errors: those of SystemError(); FailedPrecondition (iproute2 has failed).
absl::StatusOr<std::jthread> DelayLoopback(absl::Duration round_trip);

}  // namespace cachalot::tools

#endif  // TOOLS_DEV_BENCHMARK_DELAYED_LOOPBACK_H_
