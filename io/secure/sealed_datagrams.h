#ifndef IO_SECURE_SEALED_DATAGRAMS_H_
#define IO_SECURE_SEALED_DATAGRAMS_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "absl/container/btree_map.h"
#include "absl/strings/string_view.h"
#include "io/secure/key_ring.h"

extern "C" {
typedef struct evp_cipher_ctx_st EVP_CIPHER_CTX;
}

namespace cachalot {

// Datagrams that nobody without a key of the ring can read, make or change, nor
// send a second time to the same process.
//
//   8 bytes   which key
//  16 bytes   drawn by each sender at its start
//   8 bytes   the sender's count of its datagrams, the highest byte first
//             the datagram, in AES-256-GCM
//  16 bytes   its tag, over all of the above
//
// Each sender has a secret of its own, derived from the key and what it has
// drawn. So no count is used twice under one secret (NIST SP 800-38D, 8.2.1),
// however many processes share a key, and however long.
class SealedDatagrams {
 public:
  // By so much a datagram becomes longer.
  static constexpr size_t kOverheadBytes = 8 + 16 + 8 + 16;
  // Whose counts are remembered. Beyond it those of who was silent for longest
  // are forgotten: what they have sent could be repeated once more.
  static constexpr size_t kSendersMax = 8192;

  explicit SealedDatagrams(KeyRing ring, size_t senders_max = kSendersMax);

  // Speaks with these keys from here on. What others have sent under keys that
  // stay is still taken only once.
  void UseKeys(KeyRing ring);

  // Valid until the next call.
  absl::string_view Seal(absl::string_view datagram);
  // None: it is no datagram of somebody with a key, or a repeated one.
  std::optional<std::string> Open(absl::string_view sealed);

 private:
  struct FreeCipher {
    void operator()(EVP_CIPHER_CTX* cipher) const;
  };
  using Cipher = std::unique_ptr<EVP_CIPHER_CTX, FreeCipher>;
  struct Sender {
    Cipher cipher;
    uint64_t highest = 0;  // count that was received
    uint64_t seen = 0;     // bit i: highest - i was, too
    uint64_t last_use = 0;
  };
  static constexpr size_t kNameBytes = 8 + 16;  // of the key and the sender

  void BeginToSpeak();
  static Cipher MakeCipher(const KeyRing::Key& key, absl::string_view sender,
                           bool seals);
  // Whether the count is new; remembers it.
  static bool Take(uint64_t count, Sender& sender);
  void ForgetSilentSender();

  KeyRing ring_;
  size_t senders_max_;
  std::string name_;  // kNameBytes, ours
  Cipher cipher_;
  uint64_t count_ = 0;
  std::string sealed_;
  // By kNameBytes.
  absl::btree_map<std::string, Sender> senders_;
  uint64_t uses_ = 0;
};

}  // namespace cachalot

#endif  // IO_SECURE_SEALED_DATAGRAMS_H_
