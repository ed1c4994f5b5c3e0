#ifndef ENGINE_RECORD_CHECKPOINT_H_
#define ENGINE_RECORD_CHECKPOINT_H_

#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "engine/agent/custodian.h"
#include "engine/node/node.h"
#include "engine/types/observer.h"

namespace cachalot {

// The whole state of a node, and of its Custodian if it has one, between two
// steps. Takes time and memory in proportion to its locks and its log.
std::string EncodeCheckpoint(const Node& node,
                             const Custodian* custodian = nullptr);

// A node that takes the same steps as the one that was encoded. `observer` is
// not owned and may be null. Damage is found, forgery is not: forged bytes can
// make a node that crashes. So this is for a replay, and never for a member.
//
// Errors: DataLoss (damaged, or of another version).
absl::StatusOr<Node> DecodeCheckpoint(
    absl::string_view bytes, Observer* observer,
    std::optional<Custodian>* custodian = nullptr);

}  // namespace cachalot

#endif  // ENGINE_RECORD_CHECKPOINT_H_
