#include "io/secure/key_ring.h"

#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/rand.h>

#include <algorithm>

#include "absl/status/status.h"
#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "engine/base/check.h"
#include "io/os/file_bytes.h"
#include "io/secure/openssl_check.h"

namespace cachalot {
namespace {

const unsigned char* AsUnsigned(absl::string_view text) {
  return reinterpret_cast<const unsigned char*>(text.data());
}

}  // namespace

std::string DeriveSecret(absl::string_view secret, absl::string_view purpose) {
  std::string derived(KeyRing::kSecretBytes, '\0');
  const unsigned char* const made = HMAC(
      EVP_sha256(), secret.data(), static_cast<int>(secret.size()),
      AsUnsigned(purpose), purpose.size(),
      reinterpret_cast<unsigned char*>(derived.data()), /*md_len=*/nullptr);
  CHECK(made != nullptr);
  return derived;
}

std::string RandomBytes(size_t count) {
  std::string bytes(count, '\0');
  const int done = RAND_bytes(reinterpret_cast<unsigned char*>(bytes.data()),
                              static_cast<int>(count));
  CHECK(done == 1) << "no randomness";
  return bytes;
}

absl::StatusOr<KeyRing> KeyRing::Parse(absl::string_view text) {
  KeyRing ring;
  int number = 0;
  for (absl::string_view line : absl::StrSplit(text, '\n')) {
    ++number;
    line = absl::StripAsciiWhitespace(line);
    if (line.empty() || line[0] == '#') continue;
    Key key;
    if (!absl::Base64Unescape(line, &key.secret) ||
        key.secret.size() != kSecretBytes) {
      return absl::InvalidArgumentError(
          absl::StrCat("line ", number,
                       " is not a valid key: create one with `cachalot key`"));
    }
    key.id =
        DeriveSecret(key.secret, "cachalot: which key").substr(0, kIdBytes);
    if (ring.Find(key.id) != nullptr) {
      return absl::InvalidArgumentError(
          absl::StrCat("line ", number, " repeats an earlier key"));
    }
    ring.keys_.push_back(std::move(key));
  }
  if (ring.keys_.empty()) {
    return absl::InvalidArgumentError(
        "no key found: create one with `cachalot key`");
  }
  if (ring.keys_.size() > kKeysMax) {
    return absl::InvalidArgumentError(
        absl::StrCat("more than ", kKeysMax, " keys"));
  }
  return ring;
}

absl::StatusOr<KeyRing> KeyRing::Load(const std::string& path) {
  if (absl::Status usable = CheckOpenSsl(); !usable.ok()) return usable;
  const absl::StatusOr<std::string> text =
      ReadSmallFile(path, "the key file", Secrecy::kSecret);
  if (!text.ok()) return text.status();
  absl::StatusOr<KeyRing> ring = Parse(*text);
  if (ring.ok()) return ring;
  return absl::Status(
      ring.status().code(),
      absl::StrCat("key file ", path, ": ", ring.status().message()));
}

std::string KeyRing::MakeKey() {
  return absl::Base64Escape(RandomBytes(kSecretBytes));
}

const KeyRing::Key* KeyRing::Find(absl::string_view id) const {
  const auto found =
      std::find_if(keys_.begin(), keys_.end(),
                   [id](const Key& key) { return key.id == id; });
  return found == keys_.end() ? nullptr : &*found;
}

}  // namespace cachalot
