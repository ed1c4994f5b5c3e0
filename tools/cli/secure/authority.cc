#include "tools/cli/secure/authority.h"

#include <arpa/inet.h>
#include <openssl/ec.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>
#include <unistd.h>

#include <algorithm>
#include <optional>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "engine/base/check.h"
#include "engine/storage/bytes.h"
#include "engine/types/limits.h"
#include "io/disk/state_dir.h"
#include "io/os/escape.h"
#include "io/os/file_bytes.h"
#include "io/secure/key_ring.h"
#include "io/secure/pem.h"
#include "tools/cli/secure/secret_files.h"

namespace cachalot::tools {
namespace {

// A certificate is valid from so long before it was issued.
constexpr absl::Duration kClockMargin = absl::Hours(1);

struct Signer {
  Owned<X509> certificate;
  Owned<EVP_PKEY> key;
};
using Extensions = std::vector<std::pair<int, const char*>>;

std::string ToPem(absl::FunctionRef<int(BIO*)> write) {
  const Owned<BIO> memory(BIO_new(BIO_s_mem()));
  CHECK(write(memory.get()) == 1);
  char* bytes = nullptr;
  const long size = BIO_get_mem_data(memory.get(), &bytes);
  return std::string(bytes, static_cast<size_t>(size));
}

std::string ToPem(const Owned<X509>& certificate) {
  return ToPem(
      [&](BIO* out) { return PEM_write_bio_X509(out, certificate.get()); });
}

// `issuer` null: it signs itself.
Signer Make(const std::string& name, const Authority::Validity& validity,
            Extensions extensions, const Signer* issuer) {
  Signer made = {Owned<X509>(X509_new()), Owned<EVP_PKEY>(EVP_EC_gen("P-256"))};
  if (issuer == nullptr) issuer = &made;
  X509* const certificate = made.certificate.get();
  const absl::Time end =
      validity.from + std::min(validity.length, absl::Hours(100 * 365 * 24));
  const bool is_filled =
      X509_set_version(certificate, X509_VERSION_3) == 1 &&
      ASN1_INTEGER_set_uint64(X509_get_serialNumber(certificate),
                              ByteReader(RandomBytes(8)).Number(8) | 1) == 1 &&
      X509_NAME_add_entry_by_NID(
          X509_get_subject_name(certificate), NID_commonName, MBSTRING_UTF8,
          reinterpret_cast<const unsigned char*>(name.c_str()), -1, -1,
          0) == 1 &&
      X509_set_issuer_name(
          certificate, X509_get_subject_name(issuer->certificate.get())) == 1 &&
      ASN1_TIME_set(X509_getm_notBefore(certificate),
                    absl::ToTimeT(validity.from - kClockMargin)) != nullptr &&
      ASN1_TIME_set(X509_getm_notAfter(certificate), absl::ToTimeT(end)) !=
          nullptr &&
      X509_set_pubkey(certificate, made.key.get()) == 1;
  CHECK(is_filled);
  X509V3_CTX context = {};
  X509V3_set_ctx(&context, issuer->certificate.get(), certificate, nullptr,
                 nullptr, 0);
  extensions.emplace_back(NID_subject_key_identifier, "hash");
  for (const auto& [kind, value] : extensions) {
    X509_EXTENSION* const extension =
        X509V3_EXT_conf_nid(nullptr, &context, kind, value);
    CHECK(extension != nullptr) << value;
    X509_add_ext(certificate, extension, -1);
    X509_EXTENSION_free(extension);
  }
  CHECK(X509_sign(certificate, issuer->key.get(), EVP_sha256()) > 0);
  return made;
}

absl::Status Save(const Signer& signer, const CertificateFiles& files) {
  const std::string key = ToPem([&](BIO* out) {
    return PEM_write_bio_PrivateKey(out, signer.key.get(), nullptr, nullptr, 0,
                                    nullptr, nullptr);
  });
  const absl::Status status = ReplaceFile(files.key, key, 0600);
  if (!status.ok()) return status;
  return ReplaceFile(files.cert, ToPem(signer.certificate), 0644);
}

absl::StatusOr<Signer> LoadAuthority(const CertificateFiles& files) {
  auto certificates = ReadCertificates(files.cert);
  auto key = ReadPrivateKey(files.key);
  absl::Status status = certificates.status();
  status.Update(key.status());
  if (status.ok()) {
    for (Owned<X509>& certificate : *certificates) {
      if (EVP_PKEY_is_a(key->get(), "EC") == 1 &&
          X509_check_private_key(certificate.get(), key->get()) == 1) {
        return Signer{std::move(certificate), *std::move(key)};
      }
    }
  }
  return absl::InvalidArgumentError(absl::StrCat(
      "--dir contains no authority created by `cachalot cert ca`: ",
      status.ok() ? "ca.key does not match the certificate"
                  : status.message()));
}

// The extensions that RFC 5280, 5.2 requires: the next number, and the
// authority's key.
void Extend(X509_CRL* list, X509* authority) {
  auto* const last = static_cast<ASN1_INTEGER*>(
      X509_CRL_get_ext_d2i(list, NID_crl_number, nullptr, nullptr));
  ASN1_INTEGER* const number = ASN1_INTEGER_new();
  ASN1_INTEGER_set(number, last == nullptr ? 1 : ASN1_INTEGER_get(last) + 1);
  AUTHORITY_KEYID* const key = AUTHORITY_KEYID_new();
  key->keyid = ASN1_OCTET_STRING_dup(X509_get0_subject_key_id(authority));
  const bool is_extended =
      X509_CRL_add1_ext_i2d(list, NID_crl_number, number, 0,
                            X509V3_ADD_REPLACE) == 1 &&
      X509_CRL_add1_ext_i2d(list, NID_authority_key_identifier, key, 0,
                            X509V3_ADD_REPLACE) == 1;
  AUTHORITY_KEYID_free(key);
  ASN1_INTEGER_free(number);
  ASN1_INTEGER_free(last);
  CHECK(is_extended);
}

absl::Status SignAndSave(X509_CRL* list, const Signer& authority,
                         const std::string& path) {
  Extend(list, authority.certificate.get());
  ASN1_TIME* const now = ASN1_TIME_set(nullptr, time(nullptr));
  const bool is_signed =
      X509_CRL_set_version(list, X509_CRL_VERSION_2) == 1 &&
      X509_CRL_set_issuer_name(
          list, X509_get_subject_name(authority.certificate.get())) == 1 &&
      X509_CRL_set1_lastUpdate(list, now) == 1 &&
      X509_CRL_set1_nextUpdate(
          list, X509_get0_notAfter(authority.certificate.get())) == 1 &&
      X509_CRL_sort(list) == 1 &&
      X509_CRL_sign(list, authority.key.get(), EVP_sha256()) > 0;
  ASN1_TIME_free(now);
  CHECK(is_signed);
  return ReplaceFile(
      path, ToPem([&](BIO* out) { return PEM_write_bio_X509_CRL(out, list); }),
      0644);
}

bool IsListed(X509* certificate, X509_CRL* list) {
  X509_REVOKED* entry = nullptr;
  return X509_CRL_get0_by_cert(list, &entry, certificate) != 0;
}

void AddToList(X509* certificate, X509_CRL* list) {
  if (IsListed(certificate, list)) return;
  X509_REVOKED* const entry = X509_REVOKED_new();
  X509_REVOKED_set_serialNumber(entry, X509_get_serialNumber(certificate));
  // Nobody knows since when its key is in other hands.
  X509_REVOKED_set_revocationDate(entry, X509_getm_notBefore(certificate));
  X509_CRL_add0_revoked(list, entry);
}

std::string SerialOf(const X509* certificate) {
  const ASN1_INTEGER* const serial = X509_get0_serialNumber(certificate);
  return absl::AsciiStrToUpper(absl::BytesToHexString(absl::string_view(
      reinterpret_cast<const char*>(ASN1_STRING_get0_data(serial)),
      static_cast<size_t>(ASN1_STRING_length(serial)))));
}

absl::Time ToTime(const ASN1_TIME* time) {
  tm fields = {};
  // A certificate whose end cannot be read does not count as expired.
  if (ASN1_TIME_to_tm(time, &fields) != 1) return absl::InfiniteFuture();
  return absl::FromTM(fields, absl::UTCTimeZone());
}

// What the files of an authority say about one name.
struct Records {
  Signer signer;
  std::vector<Owned<X509>> certificates;  // at least one
  Owned<X509_CRL> list;
};

absl::StatusOr<Records> ReadRecords(const Authority& authority,
                                    const std::string& name) {
  const CertificateFiles files = authority.FilesOf("ca");
  absl::StatusOr<Signer> signer = LoadAuthority(files);
  auto issued = ReadCertificates(authority.FilesOf("issued").cert);
  auto lists = ReadRevocations(files.crl);
  for (const absl::Status& status :
       {signer.status(), issued.status(), lists.status()}) {
    if (!status.ok()) return status;
  }
  if (lists->size() > 1) {
    return absl::InvalidArgumentError(absl::StrCat(
        files.crl, " must contain only the revocation list of this authority"));
  }
  std::erase_if(*issued, [&](const Owned<X509>& each) {
    return CommonNameOf(each.get()) != name;
  });
  if (issued->empty()) {
    return absl::InvalidArgumentError(absl::StrCat(
        "this authority has issued no certificate for \"", Escape(name), "\""));
  }
  return Records{*std::move(signer), *std::move(issued),
                 std::move(lists->front())};
}

bool IsName(const std::string& name) {
  const auto is_plain = [](char c) {
    return absl::ascii_isalnum(static_cast<unsigned char>(c)) ||
           absl::StrContains("._-@", c);
  };
  return !name.empty() && name.size() <= limits::kNameBytesMax &&
         absl::c_all_of(name, is_plain) && name != "ca" && name != "crl" &&
         name != "issued";
}

// An entry of subjectAltName, as OpenSSL's configuration writes it.
std::optional<std::string> ToAlternativeName(absl::string_view host) {
  if (absl::ConsumePrefix(&host, "[")) absl::ConsumeSuffix(&host, "]");
  in6_addr address;
  for (const int family : {AF_INET, AF_INET6}) {
    if (inet_pton(family, std::string(host).c_str(), &address) == 1) {
      return absl::StrCat("IP:", host);
    }
  }
  absl::ConsumeSuffix(&host, ".");
  const std::vector<absl::string_view> labels =
      absl::StrSplit(absl::StripPrefix(host, "*."), '.');
  const auto is_label = [](absl::string_view label) {
    return !label.empty() && label.size() <= 63 &&
           absl::c_all_of(label, [](char c) {
             return absl::ascii_isalnum(static_cast<unsigned char>(c)) ||
                    c == '-' || c == '_';
           });
  };
  if (host.size() > 253 || !absl::c_all_of(labels, is_label))
    return std::nullopt;
  return absl::StrCat("DNS:", absl::AsciiStrToLower(host));
}

absl::StatusOr<std::string> ListAlternativeNames(
    const std::string& name, CertificateRole role,
    const std::vector<std::string>& hosts) {
  std::vector<std::string> entries;
  const std::optional<std::string> own = ToAlternativeName(name);
  if (role == CertificateRole::kMember && own.has_value())
    entries.push_back(*own);
  for (const std::string& host : hosts) {
    const std::optional<std::string> entry = ToAlternativeName(host);
    if (!entry.has_value()) {
      return absl::InvalidArgumentError(
          absl::StrCat("--san \"", Escape(host),
                       "\" is neither a DNS name nor an IP address; give it "
                       "without a scheme or port"));
    }
    if (!absl::c_linear_search(entries, *entry)) entries.push_back(*entry);
  }
  return absl::StrJoin(entries, ",");
}

}  // namespace

CertificateFiles Authority::FilesOf(const std::string& name) const {
  const std::string in = directory_ + "/";
  return {in + name + ".pem", in + name + ".key", in + "ca.pem",
          in + "crl.pem"};
}

absl::Status Authority::Create(const Validity& validity) const {
  absl::Status status = StateDir::MakeDirectory(directory_);
  const auto lock = LockDirectory(directory_);
  status.Update(lock.status());
  if (!status.ok()) return status;
  const CertificateFiles files = FilesOf("ca");
  if (access(files.key.c_str(), F_OK) == 0 ||
      access(files.cert.c_str(), F_OK) == 0) {
    return absl::InvalidArgumentError(absl::StrCat(
        directory_, " already contains an authority: use another --dir"));
  }
  // Two may be trusted at a time, and are told apart by their names.
  const Signer made =
      Make("cachalot " + absl::BytesToHexString(RandomBytes(4)), validity,
           {{NID_basic_constraints, "critical,CA:TRUE,pathlen:0"},
            {NID_key_usage, "critical,keyCertSign,cRLSign"}},
           nullptr);
  status = SignAndSave(Owned<X509_CRL>(X509_CRL_new()).get(), made, files.crl);
  if (status.ok()) {
    status = ReplaceFile(FilesOf("issued").cert, ToPem(made.certificate), 0644);
  }
  return status.ok() ? Save(made, files) : status;
}

absl::Status Authority::Issue(const std::string& name, CertificateRole role,
                              const Validity& validity,
                              const std::vector<std::string>& hosts) const {
  if (!IsName(name)) {
    return absl::InvalidArgumentError(
        "a name must have 1 to 64 letters, digits and ._-@, and must not be "
        "ca, crl or issued");
  }
  const absl::StatusOr<std::string> names =
      ListAlternativeNames(name, role, hosts);
  if (!names.ok()) return names.status();
  const absl::StatusOr<Signer> authority = LoadAuthority(FilesOf("ca"));
  if (!authority.ok()) return authority.status();
  const auto lock = LockDirectory(directory_);
  if (!lock.ok()) return lock.status();
  const std::string path = FilesOf("issued").cert;
  const absl::StatusOr<std::string> issued =
      ReadSmallFile(path, "the list of issued certificates");
  if (!issued.ok()) return issued.status();
  Extensions extensions = {{NID_basic_constraints, "critical,CA:FALSE"},
                           {NID_key_usage, "critical,digitalSignature"},
                           {NID_ext_key_usage, role == CertificateRole::kMember
                                                   ? "serverAuth,clientAuth"
                                                   : "clientAuth"},
                           {NID_authority_key_identifier, "keyid"}};
  if (!names->empty())
    extensions.emplace_back(NID_subject_alt_name, names->c_str());
  const Signer made = Make(name, validity, extensions, &*authority);
  // First, or there might be one that cannot be revoked.
  const std::string list = *issued + ToPem(made.certificate);
  if (list.size() > kSmallFileBytesMax) {
    return absl::InvalidArgumentError(absl::StrCat(
        path,
        " is full, so this authority could not revoke further certificates: "
        "create a new authority in another --dir, and add it to --ca"));
  }
  const absl::Status noted = ReplaceFile(path, list, 0644);
  return noted.ok() ? Save(made, FilesOf(name)) : noted;
}

absl::StatusOr<std::vector<Authority::Issued>> Authority::List(
    const std::string& name) const {
  const absl::StatusOr<Records> records = ReadRecords(*this, name);
  if (!records.ok()) return records.status();
  std::vector<Issued> issued;
  for (const Owned<X509>& each : records->certificates) {
    issued.push_back(
        {.serial = SerialOf(each.get()),
         .from = ToTime(X509_get0_notBefore(each.get())) + kClockMargin,
         .end = ToTime(X509_get0_notAfter(each.get())),
         .is_revoked = IsListed(each.get(), records->list.get())});
  }
  return issued;
}

absl::Status Authority::Revoke(const std::string& name,
                               const std::vector<std::string>& serials) const {
  const auto lock = LockDirectory(directory_);
  const absl::StatusOr<Records> records = ReadRecords(*this, name);
  if (!records.ok()) return records.status();
  if (!lock.ok()) return lock.status();
  for (const Owned<X509>& each : records->certificates) {
    if (serials.empty() || absl::c_linear_search(serials, SerialOf(each.get())))
      AddToList(each.get(), records->list.get());
  }
  return SignAndSave(records->list.get(), records->signer, FilesOf("ca").crl);
}

}  // namespace cachalot::tools
