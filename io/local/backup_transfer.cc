#include "io/local/backup_transfer.h"

#include <algorithm>
#include <cstddef>

#include "engine/storage/backup_file.h"

namespace cachalot {

LocalReply BackupTransfer::Reply(EngineDriver& driver,
                                 const BackupRequest& request) {
  constexpr size_t kPartBytes = kLocalFrameBytesMax / 4;
  LocalReply reply = {{.answer = {.outcome = Outcome::kOk}}};
  if (request.offset == 0) {
    Backup backup;
    reply.answer = driver.MakeBackup(request.with_values, backup);
    if (reply.answer.outcome != Outcome::kOk) return reply;
    file_ = EncodeBackup(driver.options().cluster, backup);
  }
  reply.backup =
      file_.substr(std::min<size_t>(request.offset, file_.size()), kPartBytes);
  reply.answer.more = request.offset + kPartBytes < file_.size();
  if (!reply.answer.more) std::string().swap(file_);
  return reply;
}

}  // namespace cachalot
