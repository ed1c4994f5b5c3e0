#ifndef TESTS_IO_SECURE_TEST_AUTHORITY_H_
#define TESTS_IO_SECURE_TEST_AUTHORITY_H_

#include <cstdlib>
#include <filesystem>
#include <memory>
#include <string>

#include "engine/base/check.h"
#include "io/secure/certificates.h"
#include "io/secure/secure_stream.h"
#include "tools/cli/secure/authority.h"

namespace cachalot {

// An authority in a new directory, which is gone with it.
class TestAuthority {
 public:
  TestAuthority() {
    CHECK(mkdtemp(directory_.data()) != nullptr);
    CHECK(files().Create({}).ok());
  }
  ~TestAuthority() { std::filesystem::remove_all(directory_); }
  TestAuthority(const TestAuthority&) = delete;
  TestAuthority& operator=(const TestAuthority&) = delete;

  const std::string& directory() const { return directory_; }
  tools::Authority files() const { return tools::Authority(directory_); }
  // With a new certificate, and the revocations so far.
  std::shared_ptr<const StreamSecurity> Issue(
      const std::string& name, CertificateRole role = CertificateRole::kMember,
      StreamUse use = StreamUse::kMembers,
      const tools::Authority::Validity& validity = {}) const {
    CHECK(files().Issue(name, role, validity).ok());
    return std::make_shared<StreamSecurity>(
        Certificates::Load(files().FilesOf(name), role).value(), use);
  }

 private:
  // Short, so that a socket's path fits.
  std::string directory_ = "/tmp/cachalot-XXXXXX";
};

}  // namespace cachalot

#endif  // TESTS_IO_SECURE_TEST_AUTHORITY_H_
