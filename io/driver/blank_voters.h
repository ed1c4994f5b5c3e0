#ifndef IO_DRIVER_BLANK_VOTERS_H_
#define IO_DRIVER_BLANK_VOTERS_H_

#include <string>

#include "engine/node/node.h"
#include "engine/types/survival.h"

namespace cachalot {

// A voter that restarts without its volume is a new member, so the voter is
// missing although its machine answers. This names the missing voters of
// `outage` whose address a new member now has, and says what to do. Empty if
// there are none, or if `node` has no data directory.
std::string DescribeBlankVoters(const Node& node, const Outage& outage);

}  // namespace cachalot

#endif  // IO_DRIVER_BLANK_VOTERS_H_
