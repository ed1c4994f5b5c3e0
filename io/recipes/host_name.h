#ifndef IO_RECIPES_HOST_NAME_H_
#define IO_RECIPES_HOST_NAME_H_

#include <unistd.h>

#include <array>
#include <climits>
#include <string>

#include "io/os/virtual_thread.h"

namespace cachalot {

// For the status of a scheduled job.
inline std::string NameOfThisHost() {
  if (const VirtualThread* const thread = VirtualThread::Current())
    return thread->host_name();
  std::array<char, HOST_NAME_MAX + 1> name = {};
  gethostname(name.data(), HOST_NAME_MAX);
  return name.data();
}

}  // namespace cachalot

#endif  // IO_RECIPES_HOST_NAME_H_
