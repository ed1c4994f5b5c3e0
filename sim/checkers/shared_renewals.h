#ifndef SIM_CHECKERS_SHARED_RENEWALS_H_
#define SIM_CHECKERS_SHARED_RENEWALS_H_

#include <cstdint>
#include <map>
#include <set>
#include <utility>

#include "absl/types/span.h"
#include "engine/types/ids.h"
#include "sim/checkers/complaint.h"

namespace cachalot::sim {

// The renewal of a shared lease extends only the locks that its application
// held, and was not told to release, when the renewal was sent.
class SharedRenewals {
 public:
  void ObserveSending(FencingToken anchor, uint64_t number,
                      std::set<FencingToken> wanted) {
    sent_[{anchor, number}] = std::move(wanted);
  }
  // A renewal that no application has sent is not checked.
  Complaint CheckExtension(FencingToken anchor, uint64_t number,
                           absl::Span<const FencingToken> extended) const;

 private:
  std::map<std::pair<FencingToken, uint64_t>, std::set<FencingToken>> sent_;
};

}  // namespace cachalot::sim

#endif  // SIM_CHECKERS_SHARED_RENEWALS_H_
