#ifndef ENGINE_LIFECYCLE_SUCCESSOR_CLAIMS_H_
#define ENGINE_LIFECYCLE_SUCCESSOR_CLAIMS_H_

#include <cstdint>
#include <vector>

#include "engine/core/admission.h"
#include "engine/core/node_core.h"
#include "engine/types/origin.h"

namespace cachalot {

// Lets a cluster that was declared lost and its successor recognize each other
// (engine/birth/README.md, B17).
class SuccessorClaims {
 public:
  enum class Verdict : uint8_t {
    kUnrelated,  // as far as this message shows
    kUndecided,  // the sender will have to repeat its claim
    kReplaced,   // this node must join the sender's cluster
  };

  // For a message of another cluster. Answers it if that is a predecessor.
  Verdict Hear(NodeCore& core, Admission& admission, const Envelope& envelope,
               const Origin& origin);
  // Sends the other members to the successor, where each decides for itself.
  static void TellMembers(NodeCore& core, ClusterId successor,
                          const Address& address);

 private:
  friend struct FieldAccess;  // engine/record/README.md

  // Clusters that were recovered from a clone of a member that still runs here.
  // The latest last; at most Memory::kPastMax.
  std::vector<ClusterId> refuted_;
};

}  // namespace cachalot

#endif  // ENGINE_LIFECYCLE_SUCCESSOR_CLAIMS_H_
