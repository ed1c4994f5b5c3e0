#ifndef TOOLS_CLI_CRON_MAIL_MESSAGE_H_
#define TOOLS_CLI_CRON_MAIL_MESSAGE_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "tools/cli/cron/crontab.h"

namespace cachalot::tools {

// The addresses of a list with commas. Empty if it has anything that a mailer
// could take for more than an address.
std::vector<std::string> ParseAddresses(absl::string_view list);

// The beginning and the end of a run's output.
class OutputExcerpt {
 public:
  // Output of up to twice `part_bytes` is kept whole.
  explicit OutputExcerpt(size_t part_bytes) : part_bytes_(part_bytes) {}

  void Append(absl::string_view output);
  bool is_empty() const { return total_bytes_ == 0; }
  // A line between the two parts says how many bytes are left out.
  std::string ToString() const;

 private:
  size_t part_bytes_;
  std::string head_;
  std::string tail_;  // at most twice `part_bytes_`
  uint64_t total_bytes_ = 0;
};

// Who sends a mail, and when.
struct MailOrigin {
  std::string user;
  std::string host;
  std::string domain;  // for addresses without one; empty: the host
  absl::Time time;
  absl::TimeZone zone;
  uint64_t process = 0;  // makes the Message-ID unique
};

// The message for the job's MAILTO, as sendmail reads it: RFC 5322 with line
// feeds. Whatever the job and its output are, the headers are ASCII, and no
// line has more than 998 bytes, a zero byte or a carriage return.
std::string ComposeMail(const Crontab::Job& job, const MailOrigin& origin,
                        absl::string_view output);

}  // namespace cachalot::tools

#endif  // TOOLS_CLI_CRON_MAIL_MESSAGE_H_
