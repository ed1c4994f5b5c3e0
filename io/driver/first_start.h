#ifndef IO_DRIVER_FIRST_START_H_
#define IO_DRIVER_FIRST_START_H_

#include <string>

#include "engine/node/node.h"
#include "engine/types/request.h"

namespace cachalot {

// The founders that keep `node` from bootstrapping a cluster, with escaped
// names. Empty if there are none, or if it has or remembers a cluster.
std::string DescribeMissingFounders(const Node& node);

// The answer of EngineDriver::Init(), before the node gets the order. It is kOk
// only if the cluster exists, and kUnavailable while the order may yet succeed.
Answer AnswerInit(const Node& node);

}  // namespace cachalot

#endif  // IO_DRIVER_FIRST_START_H_
