#ifndef IO_COORDINATOR_H_
#define IO_COORDINATOR_H_

// The path that programs of //io:coordinator include. New programs depend on
// //:cachalot and include "cachalot/coordinator.h".
#include "io/api/coordinator.h"

#endif  // IO_COORDINATOR_H_
