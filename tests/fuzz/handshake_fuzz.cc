// Whatever is done to a handshake on its way, the acceptor reads what was sent,
// or nothing. Input: key or certificates, the flight, a place in it, the
// change.

#include <array>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "engine/base/check.h"
#include "engine/storage/bytes.h"
#include "tests/fuzz/corpus.h"
#include "tests/fuzz/mutations.h"
#include "tests/io/secure/stream_pair.h"
#include "tests/io/secure/test_authority.h"

namespace cachalot::handshake_fuzz {

void TakeInput(const std::string& input) {
  static const std::array<StreamPair::Security, 2> kinds = {
      TestAuthority().Issue("a"),
      std::make_shared<StreamSecurity>(*KeyRing::Parse(KeyRing::MakeKey()))};
  ByteReader choices(input);
  const StreamPair::Security& opens = kinds[choices.Number(1) % 2];
  const StreamPair::Security& accepts = kinds[choices.Number(1) % 2];
  uint64_t flight = choices.Number(1) % 6;
  const uint64_t place = choices.Number(2);
  if (!choices.is_whole()) return;
  const std::string change = input.substr(5);
  const std::string heard =
      StreamPair(opens, accepts).Speak([&](std::string& bytes) {
        if (flight-- != 0) return;
        bytes.replace(place % (bytes.size() + 1), change.size(), change);
      });
  CHECK(heard.empty() || (opens == accepts && heard.substr(4) == "hello"));
}

std::vector<std::string> Corpus() {
  return WithMutations(
      {std::string("\0\0\0\x40\0x", 6), std::string("\1\1\2\x40\0x", 6)});
}

const FuzzTarget kTarget("handshake_fuzz", TakeInput, Corpus);

}  // namespace cachalot::handshake_fuzz
