#include "io/secure/openssl_check.h"

#include <openssl/conf.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/rand.h>
#include <openssl/ssl.h>

#include <atomic>
#include <memory>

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

absl::Status RefuseOpenSslConfig(absl::string_view lacking,
                                 absl::string_view remedy) {
  ERR_clear_error();
  char* const file = CONF_get1_default_config_file();
  absl::Status status = absl::InvalidArgumentError(
      absl::StrCat("OpenSSL provides no ", lacking, " with its configuration ",
                   Escape(file == nullptr ? "" : file), ": ", remedy,
                   ", or name another file in OPENSSL_CONF"));
  OPENSSL_free(file);
  return status;
}

// Whether the first `flights` of a handshake in memory succeed.
bool TryHandshake(SSL_CTX* context, int flights) {
  using Stream = std::unique_ptr<SSL, decltype(&SSL_free)>;
  // SecureStream overrides the same settings.
  SSL_CTX_set_min_proto_version(context, TLS1_3_VERSION);
  SSL_CTX_set_ciphersuites(context, TLS1_3_RFC_AES_128_GCM_SHA256);
  const Stream client(SSL_new(context), SSL_free);
  const Stream server(SSL_new(context), SSL_free);
  BIO* near = nullptr;
  BIO* far = nullptr;
  if (client == nullptr || server == nullptr ||
      BIO_new_bio_pair(&near, 0, &far, 0) != 1)
    return false;
  SSL_set_bio(client.get(), near, near);
  SSL_set_bio(server.get(), far, far);
  SSL_set_connect_state(client.get());
  SSL_set_accept_state(server.get());
  ERR_clear_error();
  for (int flight = 0; flight < flights; ++flight) {
    SSL* const side = flight % 2 == 0 ? client.get() : server.get();
    SSL_set_verify(side, SSL_VERIFY_NONE, nullptr);
    if (SSL_get_error(side, SSL_do_handshake(side)) == SSL_ERROR_SSL)
      return false;
  }
  return true;
}

}  // namespace

absl::Status CheckOpenSsl() {
  const char* const lacking = FindWhatOpenSslLacks();
  if (lacking == nullptr) return absl::OkStatus();
  return RefuseOpenSslConfig(lacking, "install the provider that it asks for");
}

absl::Status CheckTlsPolicy() {
  if (absl::Status usable = CheckOpenSsl(); !usable.ok()) return usable;
  // A client asks for each connection, but OpenSSL reads its file only once.
  static std::atomic<bool> is_allowed = false;
  if (is_allowed) return absl::OkStatus();
  SSL_CTX* const context = SSL_CTX_new(TLS_method());
  is_allowed = context != nullptr && TryHandshake(context, /*flights=*/1);
  SSL_CTX_free(context);
  return is_allowed ? absl::OkStatus()
                    : RefuseOpenSslConfig("TLS 1.3", "allow it there");
}

absl::Status CheckHandshake(SSL_CTX* context) {
  if (TryHandshake(context, /*flights=*/4)) return absl::OkStatus();
  return RefuseOpenSslConfig("TLS 1.3 for this kind of key",
                             "allow its signature algorithm there");
}

}  // namespace cachalot
