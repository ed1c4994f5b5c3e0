#ifndef IO_SERVICE_END_LOG_H_
#define IO_SERVICE_END_LOG_H_

#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "io/telemetry/log.h"

// Messages that explain why a process waits or ends. They must be seen even if
// the application has set no log.
namespace cachalot {

// Writes a line to standard error, unless that would block. It allocates
// nothing.
void PrintWithoutWaiting(absl::string_view message);

// Writes to `log`, or to standard error if `log` is null.
void LogOrPrint(Logger* log, LogEvent event, LogText text);

// `before`, and then the first keys and the number of the others.
LogText WithKeys(absl::string_view before, std::vector<std::string> keys);

}  // namespace cachalot

#endif  // IO_SERVICE_END_LOG_H_
