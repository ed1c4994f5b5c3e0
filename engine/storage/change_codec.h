#ifndef ENGINE_STORAGE_CHANGE_CODEC_H_
#define ENGINE_STORAGE_CHANGE_CODEC_H_

#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "engine/types/saved_state.h"

namespace cachalot {

// A StateChange as bytes, and back. README.md has the format. `cluster_name` is
// the name that the cluster goes by (NodeOptions::cluster): it stands in the
// memory.

std::string EncodeChange(absl::string_view cluster_name,
                         const StateChange& change);

// `bytes` were found whole, but may be of anybody: they are verified.
// Errors: DataLoss (no change), and those of DecodeMemory().
absl::StatusOr<StateChange> DecodeChange(absl::string_view cluster_name,
                                         absl::string_view bytes);

}  // namespace cachalot

#endif  // ENGINE_STORAGE_CHANGE_CODEC_H_
