#ifndef TOOLS_AGENT_AGENT_FLAGS_H_
#define TOOLS_AGENT_AGENT_FLAGS_H_

#include <string>

#include "CLI/CLI.hpp"
#include "tools/agent/agent.h"

namespace cachalot::tools {

// Adds the flags of `cachalot agent` that say which member it is, how the
// protocol runs, and what the log tells. The library checks their ranges.
void AddMemberFlags(CLI::App& command, AgentOptions& options);
void AddDevFlags(CLI::App& command, AgentOptions& options);
void AddProtocolFlags(CLI::App& command, AgentOptions& options);
void AddLogFlags(CLI::App& command, AgentOptions& options);
// Certificates, clients from other machines, and who may do what.
void AddTrustFlags(CLI::App& command, AgentOptions& options);
// HTTP and the record.
void AddSightFlags(CLI::App& command, AgentOptions& options);

// Those that other commands have, too, under the heading `group`.
void AddCertificateFlags(CLI::App& command, CertificateFiles& files,
                         const std::string& group);
void AddHttpFlags(CLI::App& command, MonitorArguments& monitor,
                  const std::string& group);

}  // namespace cachalot::tools

#endif  // TOOLS_AGENT_AGENT_FLAGS_H_
