#include "io/secure/pem.h"

#include <openssl/err.h>
#include <openssl/pem.h>

#include <utility>

#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "io/os/file_bytes.h"

namespace cachalot {
namespace {

// Or OpenSSL would ask at the terminal.
int NoPassword(char*, int, int, void*) { return -1; }

template <typename Item>
absl::StatusOr<std::vector<Owned<Item>>> ReadItems(
    const std::string& path, absl::string_view what, Secrecy secrecy,
    Item* (*read)(BIO*, Item**, pem_password_cb*, void*)) {
  const absl::StatusOr<std::string> text = ReadSmallFile(path, what, secrecy);
  if (!text.ok()) return text.status();
  const Owned<BIO> bytes(
      BIO_new_mem_buf(text->data(), static_cast<int>(text->size())));
  std::vector<Owned<Item>> items;
  while (Item* const item = read(bytes.get(), nullptr, NoPassword, nullptr)) {
    items.emplace_back(item);
  }
  const bool is_at_end =
      ERR_GET_REASON(ERR_peek_last_error()) == PEM_R_NO_START_LINE;
  ERR_clear_error();
  const bool is_key = secrecy == Secrecy::kSecret;
  if (!items.empty() && (is_at_end || is_key)) return items;
  // An ASN.1 sequence, in a file without a PEM header.
  if (absl::StartsWith(*text, "\x30") && !absl::StrContains(*text, "-----")) {
    return absl::InvalidArgumentError(
        absl::StrCat(what, " ", path,
                     " is in a binary format (DER or PKCS #12); convert it to "
                     "PEM with openssl"));
  }
  return absl::InvalidArgumentError(
      absl::StrCat(what, " ", path, " is not in PEM format, or is incomplete",
                   is_key ? ", or needs a password" : ""));
}

}  // namespace

absl::StatusOr<std::vector<Owned<X509>>> ReadCertificates(
    const std::string& path) {
  return ReadItems(path, "the certificate", Secrecy::kPublic,
                   PEM_read_bio_X509);
}

absl::StatusOr<std::vector<Owned<X509_CRL>>> ReadRevocations(
    const std::string& path) {
  return ReadItems(path, "the revocation list", Secrecy::kPublic,
                   PEM_read_bio_X509_CRL);
}

absl::StatusOr<Owned<EVP_PKEY>> ReadPrivateKey(const std::string& path) {
  auto keys = ReadItems(path, "the private key", Secrecy::kSecret,
                        PEM_read_bio_PrivateKey);
  if (!keys.ok()) return keys.status();
  return std::move(keys->front());
}

}  // namespace cachalot
