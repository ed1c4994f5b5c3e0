// The files of access rules and of keys.

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "engine/base/check.h"
#include "io/local/access_rules.h"
#include "io/secure/key_ring.h"
#include "tests/fuzz/corpus.h"
#include "tests/fuzz/mutations.h"

namespace cachalot::rules_fuzz {

void TakeInput(const std::string& input) {
  KeyRing::Parse(input).IgnoreError();
  const KeyPattern key = {input};
  const KeyPattern read = ParseKeyPattern(ToString(key)).value();
  CHECK(read.text == input && !read.is_prefix);
  const absl::StatusOr<AccessRules> rules = AccessRules::Parse(input);
  if (!rules.ok()) return;
  const bool may_force =
      rules->Check(Caller::OfCertificate("web"), {Right::kForce, {"jobs/a"}})
          .ok();
  CHECK(!may_force || absl::StrContains(input, "force"));
}

std::vector<std::string> Corpus() {
  return WithMutations(
      {"# a\nuser:0 administer *\ncert:w* read,acquire jobs\\x2f*\n",
       std::string(43, 'A') + "=\n"});
}

const FuzzTarget kTarget("rules_fuzz", TakeInput, Corpus);

}  // namespace cachalot::rules_fuzz
