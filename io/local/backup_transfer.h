#ifndef IO_LOCAL_BACKUP_TRANSFER_H_
#define IO_LOCAL_BACKUP_TRANSFER_H_

#include <string>

#include "engine/agent/client_request.h"
#include "io/driver/engine_driver.h"
#include "io/local/protocol.h"

namespace cachalot {

// Answers the BackupRequests of one connection. All parts of
// a backup are from one instant.
class BackupTransfer {
 public:
  LocalReply Reply(EngineDriver& driver, const BackupRequest& request);

 private:
  std::string file_;  // empty between transfers
};

}  // namespace cachalot

#endif  // IO_LOCAL_BACKUP_TRANSFER_H_
