#include "io/secure/openssl_check.h"

#include <openssl/conf.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/rand.h>

#include "absl/strings/str_cat.h"
#include "io/os/escape.h"

namespace cachalot {
namespace {

// Null if it lacks nothing.
const char* FindWhatOpenSslLacks() {
  EVP_MD* const digest = EVP_MD_fetch(nullptr, "SHA256", nullptr);
  if (digest == nullptr) return "SHA-256";
  EVP_MD_free(digest);
  EVP_CIPHER* const cipher = EVP_CIPHER_fetch(nullptr, "AES-128-GCM", nullptr);
  if (cipher == nullptr) return "AES-GCM";
  EVP_CIPHER_free(cipher);
  unsigned char byte = 0;
  return RAND_bytes(&byte, 1) == 1 ? nullptr : "random numbers";
}

}  // namespace

absl::Status CheckOpenSsl() {
  const char* const lacking = FindWhatOpenSslLacks();
  if (lacking == nullptr) return absl::OkStatus();
  ERR_clear_error();
  char* const file = CONF_get1_default_config_file();
  absl::Status status = absl::InvalidArgumentError(absl::StrCat(
      "OpenSSL provides no ", lacking, " with its configuration ",
      Escape(file == nullptr ? "" : file),
      ": install the provider that it asks for, or name another file in "
      "OPENSSL_CONF"));
  OPENSSL_free(file);
  return status;
}

}  // namespace cachalot
