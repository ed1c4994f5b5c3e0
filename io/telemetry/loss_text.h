#ifndef IO_TELEMETRY_LOSS_TEXT_H_
#define IO_TELEMETRY_LOSS_TEXT_H_

#include <string>
#include <vector>

#include "engine/types/kept_values.h"

namespace cachalot {

// What the previews of commands say about a cluster that would end. The texts
// are escaped, and short enough for a reply.

// "7 (a, b, c, d, e, ...)".
std::string CountWithExamples(const std::vector<std::string>& names);

// "Stored values that go out of service: 2 (a, b)."
std::string DescribeValuesOutOfService(const KeptValues& values);

}  // namespace cachalot

#endif  // IO_TELEMETRY_LOSS_TEXT_H_
