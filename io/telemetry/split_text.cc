#include "io/telemetry/split_text.h"

#include "absl/strings/str_cat.h"

namespace cachalot {

std::string DescribeSplit(const SplitFound& split) {
  const std::string other = split.address.ToString();
  const std::string both =
      absl::StrCat("two clusters have this name, and both grant locks: ",
                   split.ours.ToShortString(), " here and ",
                   split.other.ToShortString(), " at ", other);
  if (split.merges) {
    return absl::StrCat(both,
                        "; the one with fewer voters dissolves automatically, "
                        "and its members join the other");
  }
  return absl::StrCat(both,
                      "; neither dissolves automatically (--on-split alarm). "
                      "To keep the other, run \"cachalot leave\" for all "
                      "members here, then restart them with --join ",
                      other, "; to keep this one, do the same there");
}

}  // namespace cachalot
