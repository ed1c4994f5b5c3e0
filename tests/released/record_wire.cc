// Prints wire_frames.txt for this build's protocol version. See README.md.

#include <cstddef>
#include <iostream>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/strings/escaping.h"
#include "engine/wire/codec.h"
#include "tests/engine/wire/message_generator.h"

namespace cachalot {
namespace {

constexpr int kSamples = 3;
constexpr size_t kBytesMax = 1024;

// Prints a few of the drawn frames that are small enough for a fixture.
void Print(const char* kind, absl::FunctionRef<std::string()> draw) {
  for (int printed = 0; printed < kSamples;) {
    const std::string bytes = draw();
    if (bytes.size() > kBytesMax) continue;
    std::cout << kind << " " << absl::BytesToHexString(bytes) << "\n";
    ++printed;
  }
}

void PrintAll() {
  MessageGenerator generator(/*seed=*/1);
  for (size_t kind = 0; kind < kMessageKinds; ++kind) {
    Print("message", [&] { return Encode(generator.DrawEnvelope(kind)); });
  }
  for (size_t kind = 0; kind < kCommandKinds; ++kind) {
    Print("commands",
          [&] { return EncodeCommands({generator.DrawCommand(kind)}); });
  }
  Print("configuration",
        [&] { return EncodeConfiguration(generator.DrawConfiguration()); });
}

}  // namespace
}  // namespace cachalot

int main() { cachalot::PrintAll(); }
