#ifndef TOOLS_AGENT_MONITOR_PAGE_ASSETS_H_
#define TOOLS_AGENT_MONITOR_PAGE_ASSETS_H_

namespace cachalot::tools {

// The files beside this one, as the build has put them into the program.
extern const char kOverviewHtml[];
extern const char kOverviewCss[];
extern const char kOverviewJs[];

}  // namespace cachalot::tools

#endif  // TOOLS_AGENT_MONITOR_PAGE_ASSETS_H_
