#ifndef TOOLS_DEV_SIMULATOR_EXPLORE_DIRECTORIES_H_
#define TOOLS_DEV_SIMULATOR_EXPLORE_DIRECTORIES_H_

namespace cachalot::sim {

// `explore directories`: walks through a world with data directories. `argv`
// begins with that word. Returns 0, 1 after a violation, or more for bad input.
int ExploreDirectories(int argc, char** argv);

}  // namespace cachalot::sim

#endif  // TOOLS_DEV_SIMULATOR_EXPLORE_DIRECTORIES_H_
