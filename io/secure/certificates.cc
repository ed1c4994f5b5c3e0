#include "io/secure/certificates.h"

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "engine/base/check.h"
#include "engine/storage/bytes.h"
#include "engine/types/limits.h"
#include "io/secure/key_ring.h"
#include "io/secure/openssl_check.h"

namespace cachalot {
namespace {

// 112 bits: RSA of 2048 bits, and no SHA-1 (SSL_CTX_set_security_level(3)).
constexpr int kSecurityLevel = 2;
constexpr int kChainDepthMax = 4;

absl::Time ToTime(const ASN1_TIME* time) {
  tm parts = {};
  if (ASN1_TIME_to_tm(time, &parts) != 1) return absl::InfinitePast();
  return absl::FromTM(parts, absl::UTCTimeZone());
}

// For how long before its end people are told to renew it.
absl::Duration NoticeOf(const X509* certificate) {
  constexpr absl::Duration kDay = absl::Hours(24);
  const absl::Duration life = ToTime(X509_get0_notAfter(certificate)) -
                              ToTime(X509_get0_notBefore(certificate));
  // One for a day or less is renewed by a program, which may backdate it by
  // some minutes. People need more notice.
  if (life <= kDay + absl::Minutes(30)) return life / 10;
  return std::clamp(life / 10, 2 * kDay, 30 * kDay);
}

std::string InWords(absl::Time time) {
  return absl::FormatTime("%Y-%m-%d %H:%M:%S UTC", time, absl::UTCTimeZone());
}

// RFC 5280, 4.2.1.12. To OpenSSL a certificate that names no purposes has all;
// here it has none, so that nobody becomes a member by an omission.
bool IsFor(X509* certificate, CertificateRole role) {
  const uint32_t needed =
      XKU_SSL_CLIENT | (role == CertificateRole::kMember ? XKU_SSL_SERVER : 0u);
  return (X509_get_extension_flags(certificate) & EXFLAG_XKUSAGE) != 0 &&
         (X509_get_extended_key_usage(certificate) & needed) == needed;
}

std::string DescribeFailure(X509_STORE_CTX* check, absl::Time now) {
  const int error = X509_STORE_CTX_get_error(check);
  const X509* const culprit = X509_STORE_CTX_get_current_cert(check);
  const char* const whose = X509_STORE_CTX_get_error_depth(check) > 0
                                ? "was issued by an authority that "
                                : "";
  const std::string clock =
      absl::StrCat(", and this machine's clock says ", InWords(now));
  switch (error) {
    case X509_V_ERR_CERT_HAS_EXPIRED:
      return absl::StrCat(whose, "expired at ",
                          InWords(ToTime(X509_get0_notAfter(culprit))), clock);
    case X509_V_ERR_CERT_NOT_YET_VALID:
      return absl::StrCat(whose, "is not valid before ",
                          InWords(ToTime(X509_get0_notBefore(culprit))), clock);
    case X509_V_ERR_CERT_REVOKED:
      return "is revoked (--crl), or its authority is";
    case X509_V_ERR_INVALID_PURPOSE:
      return absl::StrCat(whose,
                          "has the wrong key usage: a member needs serverAuth "
                          "and clientAuth, a client needs clientAuth");
    default:
      return absl::StrCat("is not signed by an authority in --ca: ",
                          X509_verify_cert_error_string(error));
  }
}

bool LacksAuthority(int error) {
  return error == X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY ||
         error == X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN ||
         error == X509_V_ERR_CERT_SIGNATURE_FAILURE;
}

// The first DNS name, or else the first URI, such as a SPIFFE id.
std::string AlternativeNameOf(const X509* certificate) {
  auto* const names = static_cast<GENERAL_NAMES*>(
      X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr));
  std::string first;
  for (const int type : {GEN_DNS, GEN_URI}) {
    for (int i = 0; i < sk_GENERAL_NAME_num(names) && first.empty(); ++i) {
      const GENERAL_NAME* const name = sk_GENERAL_NAME_value(names, i);
      if (name->type != type) continue;
      const unsigned char* const bytes = ASN1_STRING_get0_data(name->d.ia5);
      first.assign(bytes, bytes + ASN1_STRING_length(name->d.ia5));
    }
  }
  GENERAL_NAMES_free(names);
  return first.size() <= limits::kNameBytesMax ? first : "";
}

}  // namespace

std::string CommonNameOf(const X509* certificate) {
  const X509_NAME* const subject = X509_get_subject_name(certificate);
  const int place = X509_NAME_get_index_by_NID(subject, NID_commonName, -1);
  if (place < 0) return AlternativeNameOf(certificate);
  if (X509_NAME_get_index_by_NID(subject, NID_commonName, place) >= 0) {
    return "";
  }
  unsigned char* bytes = nullptr;
  const int size = ASN1_STRING_to_UTF8(
      &bytes, X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, place)));
  const std::string name(bytes, bytes + std::max(size, 0));
  OPENSSL_free(bytes);
  return name.size() <= limits::kNameBytesMax ? name : "";
}

uint64_t IdMarkOf(absl::string_view name) {
  return ByteReader(DeriveSecret("cachalot: id mark", name)).Number(8) | 1;
}

absl::StatusOr<std::shared_ptr<const Certificates>> Certificates::Load(
    const CertificateFiles& files, CertificateRole role) {
  if (files.cert.empty() || files.key.empty() || files.ca.empty()) {
    return absl::InvalidArgumentError(
        "--cert, --key and --ca must be used together: create the files with "
        "`cachalot cert`");
  }
  if (absl::Status usable = CheckTlsPolicy(); !usable.ok()) return usable;
  std::shared_ptr<Certificates> loaded(new Certificates());
  absl::Status status = loaded->LoadTrust(files);
  if (status.ok()) status = loaded->LoadOwn(files, role);
  ERR_clear_error();
  if (!status.ok()) return status;
  return loaded;
}

absl::Status Certificates::LoadTrust(const CertificateFiles& files) {
  const auto authorities = ReadCertificates(files.ca);
  if (!authorities.ok()) return authorities.status();
  for (const Owned<X509>& authority : *authorities) {
    CHECK(X509_STORE_add_cert(trusted_.get(), authority.get()) == 1);
  }
  // An authority of the cluster need not be a root.
  X509_STORE_set_flags(trusted_.get(), X509_V_FLAG_PARTIAL_CHAIN);
  if (files.crl.empty()) return absl::OkStatus();
  auto lists = ReadRevocations(files.crl);
  if (!lists.ok()) return lists.status();
  for (const Owned<X509_CRL>& list : *lists) {
    const auto has_signed = [&list](const Owned<X509>& authority) {
      return X509_CRL_verify(list.get(), X509_get0_pubkey(authority.get())) ==
             1;
    };
    if (absl::c_none_of(*authorities, has_signed)) {
      return absl::InvalidArgumentError(
          absl::StrCat("the revocation list ", files.crl,
                       " is not signed by an authority in ", files.ca));
    }
  }
  lists_ = *std::move(lists);
  return absl::OkStatus();
}

absl::Status Certificates::LoadOwn(const CertificateFiles& files,
                                   CertificateRole role) {
  const auto refuse = [&files](const auto&... why) {
    return absl::InvalidArgumentError(
        absl::StrCat("the certificate ", files.cert, " ", why...));
  };
  auto chain = ReadCertificates(files.cert);
  if (!chain.ok()) return chain.status();
  chain_ = *std::move(chain);
  auto key = ReadPrivateKey(files.key);
  if (!key.ok()) return key.status();
  key_ = *std::move(key);
  if (X509_check_private_key(chain_.front().get(), key_.get()) != 1) {
    return refuse("does not match the key ", files.key);
  }
  STACK_OF(X509)* const others = sk_X509_new_null();
  for (const Owned<X509>& each : chain_) sk_X509_push(others, each.get());
  own_ = Verify(chain_.front().get(), others, role, absl::Now());
  sk_X509_free(others);
  // A client need not trust its own authority: the agent verifies that.
  const bool is_for_the_agent =
      role == CertificateRole::kClient && LacksAuthority(own_.error);
  if (own_.error != 0 && !is_for_the_agent) return refuse(own_.problem);
  SSL_CTX* const trial = SSL_CTX_new(TLS_method());
  absl::Status usable =
      ShowIn(trial) ? absl::OkStatus() : refuse("is too weak for TLS");
  if (usable.ok() && role == CertificateRole::kMember)
    usable = CheckHandshake(trial);
  SSL_CTX_free(trial);
  return usable;
}

// Not by OpenSSL's own check, which wants a fresh list of each authority: a
// list that nobody has renewed must not stop the cluster.
bool Certificates::IsRevoked(const STACK_OF(X509) * chain) const {
  for (int i = 0; i < sk_X509_num(chain); ++i) {
    for (const Owned<X509_CRL>& list : lists_) {
      if (X509_CRL_get0_by_cert(list.get(), nullptr, sk_X509_value(chain, i)) ==
          1) {
        return true;
      }
    }
  }
  return false;
}

Certified Certificates::Verify(X509* certificate, STACK_OF(X509) * others,
                               CertificateRole role, absl::Time now) const {
  const Owned<X509_STORE_CTX> owned(X509_STORE_CTX_new());
  X509_STORE_CTX* const check = owned.get();
  CHECK(X509_STORE_CTX_init(check, trusted_.get(), certificate, others) == 1);
  X509_STORE_CTX_set_time(check, 0, absl::ToTimeT(now));
  X509_STORE_CTX_set_depth(check, kChainDepthMax);
  X509_STORE_CTX_set_purpose(check, role == CertificateRole::kMember
                                        ? X509_PURPOSE_SSL_SERVER
                                        : X509_PURPOSE_SSL_CLIENT);
  X509_VERIFY_PARAM_set_auth_level(X509_STORE_CTX_get0_param(check),
                                   kSecurityLevel);
  Certified result = {.name = CommonNameOf(certificate),
                      .end = absl::InfiniteFuture(),
                      .warn_from = absl::InfiniteFuture()};
  bool is_proved = X509_verify_cert(check) == 1;
  ERR_clear_error();
  const STACK_OF(X509)* const chain = X509_STORE_CTX_get0_chain(check);
  const auto refuse = [&](int error) {
    is_proved = false;
    X509_STORE_CTX_set_error(check, error);
    X509_STORE_CTX_set_error_depth(check, 0);
  };
  if (is_proved && IsRevoked(chain)) refuse(X509_V_ERR_CERT_REVOKED);
  if (is_proved && !IsFor(certificate, role)) {
    refuse(X509_V_ERR_INVALID_PURPOSE);
  }
  if (!is_proved) {
    result.error =
        std::max(X509_STORE_CTX_get_error(check), X509_V_ERR_UNSPECIFIED);
    result.problem = DescribeFailure(check, now);
  } else if (result.name.empty()) {
    result.error = X509_V_ERR_CERT_REJECTED;
    result.problem =
        "needs a name of up to 64 bytes: one common name (CN), or else its "
        "first DNS name or URI";
  } else {
    for (int i = 0; i < sk_X509_num(chain); ++i) {
      const X509* const each = sk_X509_value(chain, i);
      const absl::Time end = ToTime(X509_get0_notAfter(each));
      result.end = std::min(result.end, end);
      result.warn_from = std::min(result.warn_from, end - NoticeOf(each));
    }
  }
  return result;
}

bool Certificates::ShowIn(SSL_CTX* context) const {
  return SSL_CTX_use_certificate(context, chain_.front().get()) == 1 &&
         SSL_CTX_use_PrivateKey(context, key_.get()) == 1 &&
         std::all_of(chain_.begin() + 1, chain_.end(),
                     [context](const Owned<X509>& other) {
                       return SSL_CTX_add1_chain_cert(context, other.get()) ==
                              1;
                     });
}

}  // namespace cachalot
