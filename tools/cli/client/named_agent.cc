#include "tools/cli/client/named_agent.h"

#include <unistd.h>

#include <cerrno>
#include <filesystem>

namespace cachalot::tools {

size_t FindNamedAgent(const Agents& agents) {
  if (agents.size() == 1 || agents.IsRemote(0) || agents.IsRemote(1)) return 0;
  const std::filesystem::path socket = agents.name(0);
  const bool is_barred = access(socket.c_str(), F_OK) != 0 &&
                         access(socket.parent_path().c_str(), W_OK) != 0 &&
                         (errno == EACCES || errno == EROFS);
  return is_barred ? 1 : 0;
}

}  // namespace cachalot::tools
