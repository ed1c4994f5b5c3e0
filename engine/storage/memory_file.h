#ifndef ENGINE_STORAGE_MEMORY_FILE_H_
#define ENGINE_STORAGE_MEMORY_FILE_H_

#include <cstddef>
#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "engine/types/memory.h"

namespace cachalot {

// A node's Memory as the bytes of a file, and back. README.md has the format,
// byte by byte. A memory has exactly one form: bytes of formats 4 and 5 that
// decode are those that EncodeMemory() writes.

// The latest format. It adds Memory::token_lead, and a memory without one is
// written in format 4. The earlier ones
// are read, too: format 3 has one birth in place of the past; format 2 has
// neither, nor given_up_id or tokens_told_to; format 1 also has neither votes
// nor session_ttl_max.
inline constexpr uint32_t kMemoryFormat = 5;
// A file of any format that is longer is damaged: no more has to be read.
inline constexpr size_t kMemoryFileBytesMax = size_t{64} << 10;
// Above any number of starts that can have happened.
inline constexpr uint64_t kStartsMax = uint64_t{1} << 48;

// `cluster_name` is the name that the cluster goes by (NodeOptions::cluster).
//
// REQUIRES: the name has 1 to limits::kNameBytesMax bytes; `memory` has
// between 1 and kStartsMax starts, and at most limits::kSeedsMax peers, none of
// which is none; its votes and session_ttl_max keep to the limits beside them.
std::string EncodeMemory(absl::string_view cluster_name, const Memory& memory);

// Trusts no byte. The text of an error says what is wrong with the file, as the
// end of a sentence that begins with its name: "is damaged: ...".
//
// Errors, the first that fits:
//   InvalidArgument     it is no such file at all
//   DataLoss            it is one, but damaged
//   Unimplemented       it is whole, but of a format that this version does not
//                       know: a later version wrote it
//   FailedPrecondition  it is of a cluster of another name, which is written
//                       to `other_name` unless that is null
absl::StatusOr<Memory> DecodeMemory(absl::string_view cluster_name,
                                    absl::string_view bytes,
                                    std::string* other_name = nullptr);

}  // namespace cachalot

#endif  // ENGINE_STORAGE_MEMORY_FILE_H_
