#ifndef IO_TELEMETRY_SPLIT_TEXT_H_
#define IO_TELEMETRY_SPLIT_TEXT_H_

#include <string>

#include "engine/types/observer.h"

namespace cachalot {

// That there are two clusters of one name, which and where, and what to do
// about it. A sentence for people.
std::string DescribeSplit(const SplitFound& split);

}  // namespace cachalot

#endif  // IO_TELEMETRY_SPLIT_TEXT_H_
