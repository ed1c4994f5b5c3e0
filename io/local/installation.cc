#include "io/local/installation.h"

#include <unistd.h>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"

namespace cachalot {

bool IsServiceInstalled() {
  for (const char* const top : {"/etc", "/lib", "/usr/lib", "/usr/local/lib"}) {
    const std::string unit =
        absl::StrCat(top, "/systemd/system/cachalot.service");
    if (access(unit.c_str(), F_OK) == 0) return true;
  }
  return false;
}

bool IsSocketOfService(const std::string& socket) {
  return absl::StartsWith(socket, kServiceRunDirectory) && IsServiceInstalled();
}

}  // namespace cachalot
