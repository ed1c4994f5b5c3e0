#ifndef TOOLS_AGENT_JSON_UPGRADE_TEXT_H_
#define TOOLS_AGENT_JSON_UPGRADE_TEXT_H_

#include <string>

#include "engine/types/member.h"
#include "tools/agent/json/json_writer.h"

namespace cachalot::tools {

// The state of an upgrade and what is pending, in one escaped line.
std::string UpgradeInWords(const UpgradeStatus& upgrade);
// "0.13.0: n3; 0.14.0: n1, n2", escaped.
std::string ReleasesInWords(const UpgradeStatus& upgrade);
void WriteUpgrade(JsonWriter& body, const UpgradeStatus& upgrade);

}  // namespace cachalot::tools

#endif  // TOOLS_AGENT_JSON_UPGRADE_TEXT_H_
