#include "io/api/version.h"

#include "engine/base/version.h"
#include "engine/wire/codec.h"

namespace cachalot {

absl::string_view LibraryVersion() { return kVersion; }

int WireVersion() { return kProtocolVersion; }

}  // namespace cachalot
