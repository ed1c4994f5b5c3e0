#include "tools/cli/commands/revoke_certificates.h"

#include <algorithm>
#include <cstdio>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "io/os/escape.h"
#include "tools/base/output.h"
#include "tools/cli/client/ask.h"
#include "tools/cli/secure/authority.h"

namespace cachalot::tools {
namespace {

using IssuedList = std::vector<Authority::Issued>;

// OpenSSL prints a serial number as "serial=0A1B", "0a:1b" or "0xa1b".
std::string NormalizeSerial(absl::string_view typed) {
  const std::string upper = absl::AsciiStrToUpper(
      absl::StrReplaceAll(absl::StripAsciiWhitespace(typed), {{":", ""}}));
  std::string digits(
      absl::StripPrefix(absl::StripPrefix(upper, "SERIAL="), "0X"));
  digits.erase(0, digits.find_first_not_of('0'));
  return digits;
}

std::string QuoteForShell(const std::string& word) {
  const bool is_plain = absl::c_all_of(word, [](char c) {
    return absl::ascii_isalnum(static_cast<unsigned char>(c)) ||
           absl::StrContains("._-@/", c);
  });
  if (is_plain) return word;
  return absl::StrCat("'", absl::StrReplaceAll(word, {{"'", "'\\''"}}), "'");
}

// The certificates with which a process can still connect.
IssuedList KeepValid(IssuedList issued) {
  std::erase_if(issued, [now = absl::Now()](const Authority::Issued& each) {
    return each.is_revoked || each.end < now;
  });
  return issued;
}

// The command that revokes each valid certificate, a line each.
std::string ListCommands(const CertArguments& arguments,
                         const std::string& name, const IssuedList& issued) {
  const std::string command =
      absl::StrCat("  cachalot cert revoke ", QuoteForShell(name), " --dir ",
                   QuoteForShell(arguments.directory));
  std::string text;
  for (const Authority::Issued& each : KeepValid(issued)) {
    absl::StrAppend(
        &text, command, " --serial ", each.serial, "  # issued ",
        absl::FormatTime("%Y-%m-%d %H:%M:%S UTC", each.from,
                         absl::UTCTimeZone()),
        each.serial == issued.back().serial ? ", the latest\n" : "\n");
  }
  return absl::StrCat(text, command, " --all\n");
}

// The serial numbers that are to be revoked; at least one.
//
// Errors: InvalidArgument (an unknown serial number), FailedPrecondition (the
// arguments do not select among several).
absl::StatusOr<std::vector<std::string>> Select(const CertArguments& arguments,
                                                const std::string& name,
                                                const IssuedList& issued) {
  std::vector<std::string> serials;
  for (const std::string& typed : arguments.serials) {
    const auto found = absl::c_find_if(issued, [&](const auto& each) {
      return NormalizeSerial(each.serial) == NormalizeSerial(typed);
    });
    if (found == issued.end()) {
      return absl::InvalidArgumentError(
          absl::StrCat("no certificate of ", name, " has the serial number \"",
                       Escape(typed),
                       "\"; `openssl x509 -noout -serial -in "
                       "FILE` prints that of a file"));
    }
    serials.push_back(found->serial);
  }
  if (!serials.empty()) return serials;
  if (const auto valid = KeepValid(issued).size();
      valid > 1 && !arguments.all) {
    return absl::FailedPreconditionError(absl::StrCat(
        "cannot revoke ", name, ": it has ", valid,
        " valid certificates, and one may be in use. Select with one of:"));
  }
  for (const Authority::Issued& each : issued) serials.push_back(each.serial);
  return serials;
}

ExitCode RevokeName(const CertArguments& arguments, const std::string& name) {
  const auto fail = [](const absl::Status& status) {
    return Fail(kProgram, absl::InvalidArgumentError(status.message()));
  };
  const Authority authority(arguments.directory);
  const absl::StatusOr<IssuedList> issued = authority.List(name);
  if (!issued.ok()) return fail(issued.status());
  const absl::StatusOr<std::vector<std::string>> serials =
      Select(arguments, name, *issued);
  if (absl::IsFailedPrecondition(serials.status())) {
    Complain(serials.status().message());
    std::fputs(ListCommands(arguments, name, *issued).c_str(), stderr);
    return ExitCode::kRefused;
  }
  if (!serials.ok()) return fail(serials.status());
  const absl::Status revoked = authority.Revoke(name, *serials);
  if (!revoked.ok()) return fail(revoked);
  const std::string which =
      arguments.serials.empty()
          ? ""
          : absl::StrCat(" with serial ", absl::StrJoin(*serials, ", "));
  return Finish(WriteOutput(absl::StrCat("revoked ", name, which, "; copy ",
                                         authority.FilesOf(name).crl,
                                         " to the --crl of all agents\n")));
}

}  // namespace

ExitCode RevokeCertificates(const CertArguments& arguments) {
  ExitCode worst = ExitCode::kOk;
  for (const std::string& name : arguments.names)
    worst = std::max(worst, RevokeName(arguments, name));
  return worst;
}

}  // namespace cachalot::tools
