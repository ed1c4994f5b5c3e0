#ifndef IO_LOCAL_EXPIRING_CLIENTS_H_
#define IO_LOCAL_EXPIRING_CLIENTS_H_

#include <cstddef>
#include <map>
#include <string>

#include "absl/time/time.h"

namespace cachalot {

// The remote clients whose certificates are near their ends. A client is
// forgotten when it connects with a renewed certificate, or has been absent for
// longer than a daily job is.
class ExpiringClients {
 public:
  static constexpr size_t kClientsMax = 4096;
  static constexpr absl::Duration kAbsenceMax = absl::Hours(25);

  // A client with such a certificate is connected at `now`.
  void Note(const std::string& name, absl::Time end, absl::Time now);
  void NoteRenewed(const std::string& name) { by_name_.erase(name); }

  // A sentence that names those that expire first; empty if there are none.
  std::string Describe(absl::Time now);

 private:
  struct Client {
    absl::Time end;
    absl::Time seen_at;
  };

  std::map<std::string, Client> by_name_;
};

}  // namespace cachalot

#endif  // IO_LOCAL_EXPIRING_CLIENTS_H_
