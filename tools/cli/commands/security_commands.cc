#include "tools/cli/commands/security_commands.h"

#include <grp.h>
#include <pwd.h>

#include <algorithm>
#include <climits>
#include <iostream>
#include <optional>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "io/local/access_rules.h"
#include "io/local/path.h"
#include "io/os/escape.h"
#include "io/secure/key_ring.h"
#include "io/secure/openssl_check.h"
#include "tools/base/output.h"
#include "tools/cli/client/ask.h"
#include "tools/cli/commands/revoke_certificates.h"
#include "tools/cli/secure/authority.h"
#include "tools/cli/secure/key_file.h"

namespace cachalot::tools {
namespace {

ExitCode Print(const absl::StatusOr<std::string>& text) {
  return text.ok() ? Finish(WriteOutput(*text))
                   : Fail(kProgram,
                          absl::InvalidArgumentError(text.status().message()));
}

absl::Status CheckArguments(const CertArguments& arguments) {
  if (absl::Status usable = CheckOpenSsl(); !usable.ok()) return usable;
  const bool is_authority = arguments.what == "ca";
  if (is_authority != arguments.names.empty()) {
    return absl::InvalidArgumentError(
        is_authority
            ? absl::StrCat("`cert ca` does not take a name, such as \"",
                           Escape(arguments.names.front()), "\"")
            : "the name of a member or client is required");
  }
  if (!arguments.hosts.empty() && arguments.what != "node") {
    return absl::InvalidArgumentError("--san applies only to `cert node`");
  }
  if ((arguments.all || !arguments.serials.empty()) &&
      arguments.what != "revoke") {
    return absl::InvalidArgumentError(
        "--serial and --all apply only to `cert revoke`");
  }
  if (!arguments.serials.empty() && arguments.names.size() > 1)
    return absl::InvalidArgumentError("--serial applies to one name");
  return absl::OkStatus();
}

absl::StatusOr<std::string> Make(const CertArguments& arguments) {
  const Authority authority(arguments.directory);
  const bool is_authority = arguments.what == "ca";
  Authority::Validity validity;
  if (is_authority) validity.length *= 10;
  if (arguments.days > 0) validity.length = arguments.days * absl::Hours(24);
  absl::Status status;
  std::string said;
  if (is_authority) {
    status = authority.Create(validity);
    said = absl::StrCat("created a certificate authority; keep ",
                        authority.FilesOf("ca").key,
                        " off the members' machines\n");
  }
  for (const std::string& name : arguments.names) {
    const CertificateFiles files = authority.FilesOf(name);
    status.Update(authority.Issue(name,
                                  arguments.what == "node"
                                      ? CertificateRole::kMember
                                      : CertificateRole::kClient,
                                  validity, arguments.hosts));
    absl::StrAppend(&said, "--cert ", files.cert, " --key ", files.key,
                    " --ca ", files.ca, " --crl ", files.crl, "\n");
  }
  if (!status.ok()) return status;
  return said;
}

// A user has the groups that a login would give.
absl::StatusOr<Caller> FindCaller(absl::string_view who) {
  if (absl::ConsumePrefix(&who, "cert:")) return Caller::OfCertificate(who);
  if (!absl::ConsumePrefix(&who, "user:")) {
    return absl::InvalidArgumentError(
        "the client must be user:NAME or cert:NAME");
  }
  const absl::StatusOr<uid_t> user = FindUser(std::string(who));
  if (!user.ok()) return user.status();
  const passwd* const entry = getpwuid(*user);
  if (entry == nullptr) return Caller{{absl::StrCat("user:", *user)}};
  int count = NGROUPS_MAX;
  Peer peer = {.user = *user,
               .group = entry->pw_gid,
               .groups = std::vector<gid_t>(NGROUPS_MAX)};
  getgrouplist(entry->pw_name, peer.group, peer.groups.data(), &count);
  peer.groups.resize(static_cast<size_t>(std::min(count, NGROUPS_MAX)));
  return Caller::Of(peer);
}

}  // namespace

ExitCode EditKeys(const KeyArguments& arguments) {
  if (absl::Status usable = CheckOpenSsl(); !usable.ok()) return Print(usable);
  const auto& [what, id, file] = arguments;
  if (what == "generate") {
    const std::string key = KeyRing::MakeKey();
    return Print(file.empty() ? key + "\n"
                              : EditKeyFile(file, KeyEdit::kAdd, key));
  }
  if (file.empty()) {
    return Print(absl::InvalidArgumentError("--key-file is required"));
  }
  if (what == "add") {
    // Not an argument, which every user could see.
    std::string key;
    std::getline(std::cin, key);
    return Print(EditKeyFile(file, KeyEdit::kAdd, key));
  }
  if (what == "list") return Print(EditKeyFile(file, KeyEdit::kList, ""));
  return Print(
      EditKeyFile(file, what == "use" ? KeyEdit::kUse : KeyEdit::kRemove, id));
}

ExitCode MakeCertificates(const CertArguments& arguments) {
  if (const absl::Status valid = CheckArguments(arguments); !valid.ok())
    return Print(valid);
  if (arguments.what == "revoke") return RevokeCertificates(arguments);
  return Print(Make(arguments));
}

void WarnAboutRules(const std::string& file, const AccessRules& rules) {
  for (const std::string& warning : rules.Warnings()) {
    Complain(absl::StrCat("warning: access file ", file, ": ", warning));
  }
}

ExitCode CheckAccess(const AccessArguments& arguments) {
  const absl::StatusOr<AccessRules> rules = AccessRules::Load(arguments.file);
  if (!rules.ok()) return Print(rules.status());
  if (const auto unknown = rules->DescribeUnknownNames(); !unknown.empty()) {
    return Print(absl::InvalidArgumentError(
        absl::StrCat("access file ", arguments.file, ": ", unknown.front())));
  }
  WarnAboutRules(arguments.file, *rules);
  if (arguments.who.empty()) return Print("the rules are valid\n");
  const absl::StatusOr<Caller> caller = FindCaller(arguments.who);
  if (!caller.ok()) return Print(caller.status());
  const std::optional<Right> right = ParseRight(arguments.right);
  const std::optional<KeyPattern> keys = ParseKeyPattern(arguments.keys);
  if (!right.has_value() || !keys.has_value()) {
    return Print(
        absl::InvalidArgumentError("expected read, acquire, force or "
                                   "administer, followed by a key or PREFIX*"));
  }
  const absl::StatusOr<int> line = rules->Check(*caller, {*right, *keys});
  if (line.ok()) {
    return Print(absl::StrCat("allowed by ", arguments.file, ":", *line, "\n"));
  }
  Complain(line.status().message());
  return ExitCode::kRefused;
}

}  // namespace cachalot::tools
