#ifndef IO_LOCAL_ACCESS_RULES_H_
#define IO_LOCAL_ACCESS_RULES_H_

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "engine/agent/access.h"
#include "engine/base/shared_bytes.h"
#include "io/local/account_cache.h"
#include "io/local/path.h"
#include "io/local/protocol.h"

namespace cachalot {

// Who asks an agent.
struct Caller {
  // "user:1000" and then each "group:100"; or "cert:NAME" alone.
  std::vector<std::string> names;
  SharedBytes description;  // AcquireRequest::client

  static Caller Of(const Peer& peer);
  static Caller OfCertificate(absl::string_view name);
  const std::string& name() const { return names.front(); }
  bool is_remote() const;
  // Portable::holder for the locks that the caller `name` takes with `secret`.
  // Nobody can choose another name and secret that give the same number.
  static uint64_t HolderId(absl::string_view name, uint64_t secret);
};

std::optional<Right> ParseRight(absl::string_view word);
// "jobs/nightly" or "jobs/*", escaped as by Escape().
std::optional<KeyPattern> ParseKeyPattern(absl::string_view word);
std::string ToString(const KeyPattern& pattern);

// Who may do what: tools/docs/security.md has the form of the file. What no
// rule allows is denied. Thread-safe.
class AccessRules {
 public:
  // Root and this process's user may do everything; others take and read locks.
  static AccessRules Default();
  // LookUpAccount(), which may wait for a directory server, or a cache of it.
  using FindAccount =
      std::function<absl::StatusOr<uint32_t>(const std::string&)>;

  // Includes LookUpNames(), unless `find` is null.
  // Errors: InvalidArgument, with the number of the line.
  static absl::StatusOr<AccessRules> Parse(
      absl::string_view text, const FindAccount& find = LookUpAccount);
  // Errors: those of Parse() and ReadSmallFile(), with the path.
  static absl::StatusOr<AccessRules> Load(
      const std::string& path, const FindAccount& find = LookUpAccount);

  // The users and groups that the rules name.
  std::vector<std::string> ListAccounts() const;
  // Looks them up. The rule of a name that is not found allows nothing, unless
  // `former` has a number for it: a directory server that fails must not cost a
  // holder its lock. Returns whether anything has changed.
  bool LookUpNames(const FindAccount& find, const AccessRules* former);

  // A sentence for each user or group that was not found.
  std::vector<std::string> DescribeUnknownNames() const;
  // About rules that are valid, but probably not what was meant.
  std::vector<std::string> Warnings() const;

  // The line of the first rule that allows it.
  // Errors: PermissionDenied, with the rule that is missing.
  absl::StatusOr<int> Check(const Caller& caller, const Need& need) const;
  // DriverFunctions::explain_denial.
  static std::string ExplainDenial(absl::string_view name, const Need& need);
  // For AccessChanged.
  std::vector<AccessRule> List() const {
    return {rules_.begin(), rules_.end()};
  }

 private:
  struct Rule : AccessRule {
    int line = 0;
    bool has_punctuation = false;
    std::string account;  // a key of accounts_, or empty
  };
  struct Account {
    int line = 0;  // of its first rule
    absl::Status lookup;
    std::optional<uint32_t> number;
  };

  static absl::StatusOr<Rule> ParseRule(absl::string_view line);

  std::vector<Rule> rules_;
  std::map<std::string, Account> accounts_;  // by "user:NAME" or "group:NAME"
};

}  // namespace cachalot

#endif  // IO_LOCAL_ACCESS_RULES_H_
