#ifndef ENGINE_LIFECYCLE_SUCCESSOR_CLAIMS_H_
#define ENGINE_LIFECYCLE_SUCCESSOR_CLAIMS_H_

#include <cstdint>

#include "engine/core/admission.h"
#include "engine/core/node_core.h"
#include "engine/lifecycle/metadata.h"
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
  static Verdict Hear(NodeCore& core, Metadata& metadata, Admission& admission,
                      const Envelope& envelope, const Origin& origin);
  // Sends the other members to the successor, where each decides for itself.
  static void TellMembers(NodeCore& core, ClusterId successor,
                          const Address& address);
};

}  // namespace cachalot

#endif  // ENGINE_LIFECYCLE_SUCCESSOR_CLAIMS_H_
