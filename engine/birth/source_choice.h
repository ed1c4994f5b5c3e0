#ifndef ENGINE_BIRTH_SOURCE_CHOICE_H_
#define ENGINE_BIRTH_SOURCE_CHOICE_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/container/btree_map.h"
#include "engine/wire/message.h"

namespace cachalot {

// Which founder's values a new cluster begins with (rule B15 of README.md in
// this folder).
struct SourceChoice {
  // The founders whose values compete: those that an operator has chosen, or
  // else all that have values.
  std::vector<std::string> founders;
  // The founder whose values are the latest; empty if that cannot be told.
  std::string latest;
  // ValueOffer::source of the latest values, or of the first among equals. Zero
  // if there is no value.
  uint64_t source = 0;
  // Whether an operator has chosen the competing values, and whether they
  // differ.
  bool is_ordered = false;
  bool is_contested = false;
};

// `offers` are by the names of the founders, and may be without a cluster.
SourceChoice ChooseSource(
    const absl::btree_map<std::string, ValueOffer>& offers);

}  // namespace cachalot

#endif  // ENGINE_BIRTH_SOURCE_CHOICE_H_
