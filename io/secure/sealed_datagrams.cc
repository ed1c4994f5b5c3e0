#include "io/secure/sealed_datagrams.h"

#include <openssl/evp.h>

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/base/check.h"

namespace cachalot {
namespace {

constexpr size_t kSenderBytes = 16;
constexpr size_t kCountBytes = 8;
constexpr size_t kTagBytes = 16;
constexpr size_t kNonceBytes = 12;

unsigned char* AsBytes(std::string& text) {
  return reinterpret_cast<unsigned char*>(text.data());
}
const unsigned char* AsBytes(absl::string_view text) {
  return reinterpret_cast<const unsigned char*>(text.data());
}

std::string EncodeCount(uint64_t count) {
  std::string bytes(kCountBytes, '\0');
  for (size_t i = kCountBytes; i-- > 0; count >>= 8) {
    bytes[i] = static_cast<char>(count & 0xff);
  }
  return bytes;
}

uint64_t DecodeCount(absl::string_view bytes) {
  uint64_t count = 0;
  for (const char byte : bytes) {
    count = count << 8 | static_cast<unsigned char>(byte);
  }
  return count;
}

std::string NonceOf(absl::string_view count) {
  return absl::StrCat(std::string(kNonceBytes - kCountBytes, '\0'), count);
}

}  // namespace

void SealedDatagrams::FreeCipher::operator()(EVP_CIPHER_CTX* cipher) const {
  EVP_CIPHER_CTX_free(cipher);
}

SealedDatagrams::SealedDatagrams(KeyRing ring, size_t senders_max)
    : ring_(std::move(ring)), senders_max_(senders_max) {
  BeginToSpeak();
}

void SealedDatagrams::UseKeys(KeyRing ring) {
  ring_ = std::move(ring);
  absl::erase_if(senders_, [this](const auto& sender) {
    return ring_.Find(sender.first.substr(0, KeyRing::kIdBytes)) == nullptr;
  });
  BeginToSpeak();
}

void SealedDatagrams::BeginToSpeak() {
  const std::string sender = RandomBytes(kSenderBytes);
  name_ = absl::StrCat(ring_.first().id, sender);
  cipher_ = MakeCipher(ring_.first(), sender, /*seals=*/true);
  count_ = 0;
}

SealedDatagrams::Cipher SealedDatagrams::MakeCipher(const KeyRing::Key& key,
                                                    absl::string_view sender,
                                                    bool seals) {
  const std::string secret =
      DeriveSecret(key.secret, absl::StrCat("cachalot: datagrams of ", sender));
  Cipher cipher(EVP_CIPHER_CTX_new());
  CHECK(cipher != nullptr);
  const int done = EVP_CipherInit_ex(
      cipher.get(), EVP_aes_256_gcm(), /*impl=*/nullptr,
      AsBytes(absl::string_view(secret)), /*iv=*/nullptr, seals ? 1 : 0);
  CHECK(done == 1);
  return cipher;
}

absl::string_view SealedDatagrams::Seal(absl::string_view datagram) {
  const std::string count = EncodeCount(++count_);
  sealed_ = absl::StrCat(name_, count);
  const size_t header = sealed_.size();
  sealed_.resize(header + datagram.size() + kTagBytes);
  const std::string nonce = NonceOf(count);
  int length = 0;
  bool done = EVP_EncryptInit_ex(cipher_.get(), nullptr, nullptr, nullptr,
                                 AsBytes(absl::string_view(nonce))) == 1;
  done = done &&
         EVP_EncryptUpdate(cipher_.get(), nullptr, &length, AsBytes(sealed_),
                           static_cast<int>(header)) == 1;
  done = done && EVP_EncryptUpdate(cipher_.get(), AsBytes(sealed_) + header,
                                   &length, AsBytes(datagram),
                                   static_cast<int>(datagram.size())) == 1;
  unsigned char* const tag = AsBytes(sealed_) + header + datagram.size();
  done = done && EVP_EncryptFinal_ex(cipher_.get(), tag, &length) == 1;
  done = done && EVP_CIPHER_CTX_ctrl(cipher_.get(), EVP_CTRL_AEAD_GET_TAG,
                                     static_cast<int>(kTagBytes), tag) == 1;
  CHECK(done);
  return sealed_;
}

std::optional<std::string> SealedDatagrams::Open(absl::string_view sealed) {
  if (sealed.size() < kOverheadBytes) return std::nullopt;
  const std::string name(sealed.substr(0, kNameBytes));
  const absl::string_view id = sealed.substr(0, KeyRing::kIdBytes);
  const absl::string_view count = sealed.substr(kNameBytes, kCountBytes);
  // Nothing is remembered of a sender before it has shown that it has the key.
  Sender newcomer;
  const auto known = senders_.find(name);
  if (known == senders_.end()) {
    const KeyRing::Key* const key = ring_.Find(id);
    if (key == nullptr) return std::nullopt;
    newcomer.cipher = MakeCipher(*key, name.substr(KeyRing::kIdBytes),
                                 /*seals=*/false);
  }
  Sender& sender = known == senders_.end() ? newcomer : known->second;
  EVP_CIPHER_CTX* const cipher = sender.cipher.get();
  const size_t header = kNameBytes + kCountBytes;
  std::string datagram(sealed.size() - kOverheadBytes, '\0');
  std::string tag(sealed.substr(sealed.size() - kTagBytes));
  const std::string nonce = NonceOf(count);
  int length = 0;
  std::string rest(kTagBytes, '\0');
  const bool is_sound =
      EVP_DecryptInit_ex(cipher, nullptr, nullptr, nullptr,
                         AsBytes(absl::string_view(nonce))) == 1 &&
      EVP_DecryptUpdate(cipher, nullptr, &length, AsBytes(sealed),
                        static_cast<int>(header)) == 1 &&
      EVP_DecryptUpdate(cipher, AsBytes(datagram), &length,
                        AsBytes(sealed.substr(header)),
                        static_cast<int>(datagram.size())) == 1 &&
      EVP_CIPHER_CTX_ctrl(cipher, EVP_CTRL_AEAD_SET_TAG,
                          static_cast<int>(kTagBytes), tag.data()) == 1 &&
      EVP_DecryptFinal_ex(cipher, AsBytes(rest), &length) == 1;
  if (!is_sound || !Take(DecodeCount(count), sender)) return std::nullopt;
  sender.last_use = ++uses_;
  if (known == senders_.end()) {
    if (senders_.size() >= senders_max_) ForgetSilentSender();
    senders_.emplace(name, std::move(newcomer));
  }
  return datagram;
}

// The network may change the order of some.
bool SealedDatagrams::Take(uint64_t count, Sender& sender) {
  constexpr uint64_t kRemembered = 64;
  if (count > sender.highest) {
    const uint64_t steps = count - sender.highest;
    sender.seen = steps < kRemembered ? sender.seen << steps : 0;
    sender.seen |= 1;
    sender.highest = count;
    return true;
  }
  const uint64_t behind = sender.highest - count;
  if (behind >= kRemembered || (sender.seen >> behind & 1) != 0) return false;
  sender.seen |= uint64_t{1} << behind;
  return true;
}

void SealedDatagrams::ForgetSilentSender() {
  senders_.erase(std::min_element(
      senders_.begin(), senders_.end(), [](const auto& a, const auto& b) {
        return a.second.last_use < b.second.last_use;
      }));
}

}  // namespace cachalot
