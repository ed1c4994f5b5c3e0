// No change of a sealed datagram is taken, nor does it spoil the true one.

#include <string>
#include <vector>

#include "engine/base/check.h"
#include "io/secure/key_ring.h"
#include "io/secure/sealed_datagrams.h"
#include "tests/fuzz/corpus.h"
#include "tests/fuzz/mutations.h"

namespace cachalot::datagram_fuzz {

void TakeInput(const std::string& input) {
  static const KeyRing ring = *KeyRing::Parse(KeyRing::MakeKey());
  static SealedDatagrams sender(ring);
  static SealedDatagrams receiver(ring);
  const std::string sealed(sender.Seal("datagram"));
  std::string changed = sealed;
  changed.resize(input.size());
  for (size_t i = 0; i < input.size(); ++i) changed[i] ^= input[i];
  CHECK(changed == sealed || !receiver.Open(changed).has_value());
  CHECK(receiver.Open(sealed) == "datagram");
  CHECK(!receiver.Open(sealed).has_value());
}

std::vector<std::string> Corpus() {
  return WithMutations(
      {std::string(8 + SealedDatagrams::kOverheadBytes, '\0')});
}

const FuzzTarget kTarget("datagram_fuzz", TakeInput, Corpus);

}  // namespace cachalot::datagram_fuzz
