#ifndef IO_LOCAL_AGENTS_H_
#define IO_LOCAL_AGENTS_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "io/local/client.h"
#include "io/secure/certificate_files.h"

namespace cachalot {

inline constexpr uint16_t kDefaultPort = 7946;

// The agents that a program may use, in order of preference. A value.
class Agents {
 public:
  struct Options {
    // Paths and HOST:PORTs with commas between them. Empty: see `port`.
    std::string list;
    // Of an agent that listens where it does by default. Unset: see
    // $CACHALOT_AGENT, else kDefaultPort.
    std::optional<uint16_t> port;
    // Whose agent is trusted, besides root's and ours. Empty: see
    // LocalSocketPlaces::FindAgentUser().
    std::string user;
    // For HOST:PORT; empty: see the environment. `cert` may be a directory with
    // client.pem, client.key, ca.pem and perhaps crl.pem.
    CertificateFiles certificates;
  };

  // Reads the environment.
  explicit Agents(Options options);

  size_t size() const { return names_.size(); }  // at least one
  const std::string& name(size_t place) const { return names_[place]; }
  bool IsRemote(size_t place) const;
  // A directory is replaced by the files that it has now.
  CertificateFiles certificates() const;
  // Errors: InvalidArgument.
  static absl::StatusOr<std::shared_ptr<const StreamSecurity>> LoadSecurity(
      const CertificateFiles& files);

  // Errors: those of LocalClient::Connect(); InvalidArgument for a certificate.
  absl::StatusOr<std::unique_ptr<LocalClient>> ConnectTo(
      size_t place, LocalClient::ConnectOptions how) const;
  // To the first that can take locks; failing that, to one that answers or
  // accepts. Errors: as above.
  absl::StatusOr<std::unique_ptr<LocalClient>> Connect(
      const LocalClient::ConnectOptions& how) const;

  // Sets the environment so that a child finds the same agents, wherever it
  // goes. `client` is connected to one of them, or is null.
  void Export(const LocalClient* client) const;

 private:
  std::vector<std::string> names_;  // an empty one: the default socket
  uint16_t port_;
  std::string user_;
  absl::StatusOr<uid_t> trusted_user_;  // if `user_` is not empty
  CertificateFiles certificates_;
};

}  // namespace cachalot

#endif  // IO_LOCAL_AGENTS_H_
