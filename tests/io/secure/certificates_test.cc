#include "io/secure/certificates.h"

#include <openssl/pem.h>
#include <sys/stat.h>

#include <filesystem>
#include <fstream>
#include <string>

#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "io/os/file_bytes.h"
#include "tests/io/secure/stream_pair.h"
#include "tests/io/secure/test_authority.h"

namespace cachalot {
namespace {

namespace fs = std::filesystem;
using enum CertificateRole;
using testing::EndsWith;
using testing::HasSubstr;

class CertificatesTest : public testing::Test {
 protected:
  static std::string ErrorOf(const CertificateFiles& files) {
    return std::string(Certificates::Load(files, kMember).status().message());
  }

  TestAuthority authority_;
  const StreamPair::Security a_ = authority_.Issue("a");
  const CertificateFiles files_ = authority_.files().FilesOf("a");
};

TEST_F(CertificatesTest, BothEndsKnowEachOtherAndOneKey) {
  StreamPair pair(a_, authority_.Issue("b"));
  EXPECT_THAT(pair.Speak(), EndsWith("hello"));
  EXPECT_EQ(pair.opener.peer().name, "b");
  EXPECT_EQ(pair.acceptor.peer().id_mark, IdMarkOf("a"));
  EXPECT_NE(IdMarkOf("a"), IdMarkOf("b"));
  EXPECT_EQ(pair.opener.ExportKey().first().secret,
            pair.acceptor.ExportKey().first().secret);
}

TEST_F(CertificatesTest, AClientIsNoMember) {
  StreamPair joins(authority_.Issue("c", kClient), a_);
  EXPECT_EQ(joins.Speak(), "");
  EXPECT_THAT(joins.acceptor.problem(),
              HasSubstr("\"c\" has the wrong key usage"));
  EXPECT_THAT(joins.opener.problem(),
              HasSubstr("that port requires a member certificate"));
  const auto client = authority_.Issue("c", kClient, StreamUse::kClients);
  EXPECT_EQ(StreamPair(client, client).Speak(), "") << "it poses as an agent";
  const auto agent = authority_.Issue("b", kMember, StreamUse::kClients);
  EXPECT_THAT(StreamPair(client, agent).Speak(), EndsWith("hello"));
  StreamPair astray(a_, agent);
  EXPECT_EQ(astray.Speak(), "");
  EXPECT_THAT(astray.opener.problem(), HasSubstr("wrong port"));
}

TEST_F(CertificatesTest, OneWithoutPurposesHasNone) {
  const auto chain = ReadCertificates(files_.cert).value();
  X509* const certificate = chain.front().get();
  X509_EXTENSION_free(X509_delete_ext(
      certificate, X509_get_ext_by_NID(certificate, NID_ext_key_usage, -1)));
  X509_sign(certificate,
            ReadPrivateKey(authority_.files().FilesOf("ca").key)->get(),
            EVP_sha256());
  PEM_write_bio_X509(Owned<BIO>(BIO_new_file(files_.cert.c_str(), "w")).get(),
                     certificate);
  EXPECT_THAT(ErrorOf(files_), HasSubstr("has the wrong key usage"));
}

TEST_F(CertificatesTest, AnotherAuthorityIsRefusedUntilItIsTrusted) {
  const TestAuthority other;
  EXPECT_EQ(StreamPair(a_, other.Issue("x")).Speak(), "");
  std::ofstream(other.files().FilesOf("x").ca, std::ios::app)
      << std::ifstream(files_.ca).rdbuf();
  StreamPair pair(other.Issue("x"), a_);
  EXPECT_EQ(pair.Speak(), "");
  EXPECT_THAT(pair.acceptor.problem(), HasSubstr("not signed by an authority"));
  EXPECT_THAT(pair.opener.problem(), HasSubstr("does not have our authority"));
  fs::copy(other.files().FilesOf("x").ca, files_.ca,
           fs::copy_options::overwrite_existing);
  EXPECT_THAT(StreamPair(other.Issue("x"), authority_.Issue("a")).Speak(),
              EndsWith("hello"));
}

TEST_F(CertificatesTest, ARevocationIsOfAllEarlierOnesOfThatName) {
  authority_.Issue("a");
  ASSERT_TRUE(authority_.files().Revoke("a").ok());
  EXPECT_THAT(ErrorOf(files_), HasSubstr("is revoked"));
  const auto b = authority_.Issue("b");
  StreamPair pair(a_, b);
  EXPECT_EQ(pair.Speak(), "");
  EXPECT_THAT(pair.opener.problem(), HasSubstr("our certificate is revoked"));
  EXPECT_THAT(StreamPair(authority_.Issue("a"), b).Speak(), EndsWith("hello"));
  EXPECT_FALSE(authority_.files().Revoke("nobody").ok());
}

TEST_F(CertificatesTest, ARevokedAuthorityProvesNothing) {
  const std::string name =
      CommonNameOf(ReadCertificates(files_.ca)->front().get());
  ASSERT_TRUE(authority_.files().Revoke(name).ok());
  EXPECT_THAT(ErrorOf(files_), HasSubstr("is revoked"));
}

TEST_F(CertificatesTest, AStreamEndsWithItsCertificate) {
  const auto brief =
      authority_.Issue("b", kMember, StreamUse::kMembers, {absl::Seconds(5)});
  StreamPair pair(brief, a_);
  ASSERT_THAT(pair.Speak(), EndsWith("hello"));
  EXPECT_TRUE(pair.acceptor.StillTrusts(a_));
  absl::SleepFor(brief->certificates()->own().end + absl::Milliseconds(1100) -
                 absl::Now());
  EXPECT_FALSE(pair.acceptor.StillTrusts(a_));
  StreamPair late(brief, a_);
  EXPECT_EQ(late.Speak(), "");
  EXPECT_THAT(late.opener.problem(), HasSubstr("our certificate has expired"));
}

TEST_F(CertificatesTest, AWrongTimeIsToldWithTheClock) {
  for (const int hours : {-48, 48}) {
    ASSERT_TRUE(authority_.files()
                    .Issue("a", kMember,
                           {absl::Hours(1), absl::Now() + absl::Hours(hours)})
                    .ok());
    EXPECT_THAT(ErrorOf(files_),
                HasSubstr(hours < 0 ? "expired at" : "not valid before"));
    EXPECT_THAT(ErrorOf(files_), HasSubstr("this machine's clock says"));
  }
}

TEST_F(CertificatesTest, OnlyOneThatPeopleRenewHasTwoDaysOfNotice) {
  const auto notice_of = [this](absl::Duration life) {
    // The authority backdates by an hour.
    const auto security = authority_.Issue("b", kMember, StreamUse::kMembers,
                                           {life - absl::Hours(1)});
    const Certified& own = security->certificates()->own();
    return own.end - own.warn_from;
  };
  EXPECT_EQ(notice_of(absl::Hours(24)), absl::Minutes(144));
  EXPECT_EQ(notice_of(absl::Minutes(24 * 60 + 10)), absl::Minutes(145));
  EXPECT_EQ(notice_of(absl::Hours(7 * 24)), absl::Hours(2 * 24));
  EXPECT_EQ(notice_of(absl::Hours(90 * 24)), absl::Hours(9 * 24));
  EXPECT_EQ(notice_of(absl::Hours(365 * 24)), absl::Hours(30 * 24));
}

TEST_F(CertificatesTest, BadFilesAreNamed) {
  const TestAuthority other;
  other.Issue("a");
  for (const auto file : {&CertificateFiles::cert, &CertificateFiles::key,
                          &CertificateFiles::ca, &CertificateFiles::crl}) {
    CertificateFiles bad = files_;
    const std::string& path = bad.*file = other.files().FilesOf("a").*file;
    EXPECT_NE(ErrorOf(bad), "") << path;
    fs::resize_file(path, fs::file_size(path) / 2);
    EXPECT_THAT(ErrorOf(bad), HasSubstr(path + " is not in PEM format"));
    fs::remove(path);
    EXPECT_THAT(ErrorOf(bad), HasSubstr(path + ": No such file"));
    ASSERT_EQ(mkfifo(path.c_str(), 0600), 0);
    EXPECT_THAT(ErrorOf(bad), HasSubstr("must be a regular file"));
  }
  fs::permissions(files_.key, fs::perms::others_read, fs::perm_options::add);
  EXPECT_THAT(ErrorOf(files_), HasSubstr("chmod o-rwx"));
  EXPECT_THAT(ErrorOf({.cert = files_.cert}),
              HasSubstr("must be used together"));
}

TEST_F(CertificatesTest, AnAuthorityIsNeverOverwritten) {
  EXPECT_FALSE(authority_.files().Create({}).ok());
  for (const char* name : {"ca", "crl", "issued", "./ca", ""}) {
    EXPECT_FALSE(authority_.files().Issue(name, kMember, {}).ok()) << name;
  }
  EXPECT_EQ(ErrorOf(files_), "");
}

TEST_F(CertificatesTest, AnAuthorityIssuesNoMoreThanItCanRevoke) {
  const std::string list = authority_.files().FilesOf("issued").cert;
  const std::string padding(kSmallFileBytesMax - fs::file_size(list) - 1000,
                            '\n');
  std::ofstream(list, std::ios::app) << padding;
  EXPECT_TRUE(authority_.files().Issue("last", kMember, {}).ok());
  EXPECT_THAT(authority_.files().Issue("more", kMember, {}).ToString(),
              HasSubstr("is full"));
  EXPECT_TRUE(authority_.files().Revoke("last").ok());
}

}  // namespace
}  // namespace cachalot
