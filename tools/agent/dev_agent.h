#ifndef TOOLS_AGENT_DEV_AGENT_H_
#define TOOLS_AGENT_DEV_AGENT_H_

#include <string>

#include "absl/status/status.h"
#include "tools/agent/agent.h"

// `cachalot agent --dev`: a cluster of one that needs no configuration.
namespace cachalot::tools {

// With --dev, sets the options that were not given. It touches no file.
// Errors: InvalidArgument (an option contradicts --dev).
absl::Status ApplyDevDefaults(AgentOptions& options);

// The files of a development agent. Its data directory is beside its socket.
// Its own certificates are in a temporary directory, which the destructor
// removes.
class DevFiles {
 public:
  DevFiles() = default;
  DevFiles(const DevFiles&) = delete;
  DevFiles& operator=(const DevFiles&) = delete;
  ~DevFiles();

  // Chooses the socket and the data directory, creates the certificates, and
  // sets all three in `options`.
  // Errors: InvalidArgument, and those of the files.
  absl::Status Create(AgentOptions& options);
  // Writes the client's files. To be called when the agent has its ports, so
  // that a second agent does not replace those of the first.
  absl::Status Export(const AgentOptions& options) const;

 private:
  absl::Status MakeDirectory();
  absl::Status ChooseSocket(AgentOptions& options);
  absl::Status MakeCertificates(AgentOptions& options);

  std::string directory_;  // empty until it is needed
};

// How each kind of client connects, for people.
std::string DescribeDevAgent(const AgentOptions& options);

}  // namespace cachalot::tools

#endif  // TOOLS_AGENT_DEV_AGENT_H_
