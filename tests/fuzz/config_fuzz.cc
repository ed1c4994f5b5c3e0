// The agent's TOML file is taken, or refused with a message.

#include <string>
#include <vector>

#include "engine/base/check.h"
#include "tests/fuzz/corpus.h"
#include "tests/fuzz/input_file.h"
#include "tests/fuzz/mutations.h"
#include "tools/agent/agent.h"
#include "tools/agent/agent_flags.h"
#include "tools/agent/config_file.h"
#include "tools/base/flags.h"

namespace cachalot::config_fuzz {

void TakeInput(const std::string& input) {
  const InputFile file(input);
  const auto parser = tools::NewApp();
  CLI::App& app = *parser;
  tools::ConfigFile config;
  tools::AgentOptions options;
  config.AddTo(app);
  for (const auto add :
       {tools::AddMemberFlags, tools::AddTrustFlags, tools::AddSightFlags,
        tools::AddLogFlags, tools::AddProtocolFlags}) {
    add(app, options);
  }
  try {
    tools::ParseFlags(app, {"--config", file.path()});
    CHECK(!config.Print(app).empty());
  } catch (const CLI::ParseError& error) {
    CHECK(*error.what() != '\0');
  }
}

std::vector<std::string> Corpus() {
  std::vector<std::string> inputs = WithMutations(
      {"config-version = 1\nbind = ':1'\njoin = [\"a:1\", 'b:2']\nvoters = 3\n"
       "insecure = true\nsession-ttl = '1m'\nrecord-size = '2GiB'\n"});
  // These have crashed it.
  std::string deep;
  for (int i = 0; i < 200'000; ++i) deep += "a.";
  inputs.insert(inputs.end(), {"[ ;]\n", "[[,\n", "a=[}\n", deep + "a=1"});
  return inputs;
}

const FuzzTarget kTarget("config_fuzz", TakeInput, Corpus);

}  // namespace cachalot::config_fuzz
