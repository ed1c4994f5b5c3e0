#ifndef TESTS_TOOLS_HTTP_FORMER_UPGRADE_TEXT_H_
#define TESTS_TOOLS_HTTP_FORMER_UPGRADE_TEXT_H_

#include <string>

#include "engine/types/member.h"
#include "tools/base/json_text.h"

namespace cachalot::tools::former {

// The state of an upgrade and what is pending, in one escaped line.
std::string UpgradeInWords(const UpgradeStatus& upgrade);
// "0.10.0: n3; 0.11.0: n1, n2", escaped.
std::string ReleasesInWords(const UpgradeStatus& upgrade);
Json UpgradeToJson(const UpgradeStatus& upgrade);

}  // namespace cachalot::tools::former

#endif  // TESTS_TOOLS_HTTP_FORMER_UPGRADE_TEXT_H_
