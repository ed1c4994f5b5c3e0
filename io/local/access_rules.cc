#include "io/local/access_rules.h"

#include <openssl/evp.h>
#include <openssl/sha.h>
#include <unistd.h>

#include <array>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/status/status.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "engine/base/check.h"
#include "io/os/escape.h"
#include "io/os/file_bytes.h"

namespace cachalot {
namespace {

constexpr std::array<absl::string_view, 4> kRightNames = {
    "read", "acquire", "force", "administer"};
// Each request is compared with each of them.
constexpr size_t kRulesMax = 4096;
constexpr absl::string_view kBareReturn =
    "a carriage return (CR) does not end a line: save the file with LF or CRLF "
    "line ends";

absl::Status Wrong(absl::string_view word, absl::string_view why) {
  return absl::InvalidArgumentError(
      absl::StrCat("\"", Escape(word), "\" ", why));
}

std::pair<std::string, std::string> SplitWho(absl::string_view word) {
  return absl::StrSplit(word, absl::MaxSplits(':', 1));
}

}  // namespace

Caller Caller::Of(const Peer& peer) {
  Caller caller = {
      {absl::StrCat("user:", peer.user), absl::StrCat("group:", peer.group)}};
  for (const gid_t group : peer.groups) {
    caller.names.push_back(absl::StrCat("group:", group));
  }
  return caller;
}

Caller Caller::OfCertificate(absl::string_view name) {
  return {{absl::StrCat("cert:", name)}};
}

bool Caller::is_remote() const { return absl::StartsWith(name(), "cert:"); }

uint64_t Caller::HolderId(absl::string_view name, uint64_t secret) {
  const std::string text = absl::StrCat(secret, " ", name);
  unsigned char digest[SHA256_DIGEST_LENGTH];
  CHECK(EVP_Digest(text.data(), text.size(), digest, nullptr, EVP_sha256(),
                   nullptr) == 1);
  uint64_t id = 0;
  for (size_t i = 0; i < sizeof id; ++i) id = id << 8 | digest[i];
  return id | 1;
}

std::optional<Right> ParseRight(absl::string_view word) {
  const auto found = absl::c_find(kRightNames, absl::AsciiStrToLower(word));
  if (found == kRightNames.end()) return std::nullopt;
  return static_cast<Right>(found - kRightNames.begin());
}

std::optional<KeyPattern> ParseKeyPattern(absl::string_view word) {
  const bool is_prefix = absl::ConsumeSuffix(&word, "*");
  std::optional<std::string> text = Unescape(word);
  if (!text.has_value() || absl::StrContains(word, '*')) return std::nullopt;
  return KeyPattern{*std::move(text), is_prefix};
}

std::string ToString(const KeyPattern& pattern) {
  return absl::StrCat(absl::StrReplaceAll(Escape(pattern.text),
                                          {{" ", "\\x20"}, {"*", "\\x2a"}}),
                      pattern.is_prefix ? "*" : "");
}

AccessRules AccessRules::Default() {
  return Parse(absl::StrCat("user:0 acquire,force,administer *\n"
                            "user:",
                            geteuid(),
                            " acquire,force,administer *\n"
                            "user:* acquire *\n"
                            "cert:* acquire *"))
      .value();
}

absl::StatusOr<AccessRules::Rule> AccessRules::ParseRule(
    absl::string_view line) {
  std::vector<absl::string_view> words =
      absl::StrSplit(line, absl::ByAnyChar(" \t"), absl::SkipEmpty());
  // The rights may have blanks around their commas.
  while (words.size() > 3 && (absl::EndsWith(words[1], ",") ||
                              (words[2][0] == ',' && words[3][0] != '#'))) {
    words[1] = {words[1].data(),
                static_cast<size_t>(words[2].end() - words[1].begin())};
    words.erase(words.begin() + 2);
  }
  // Only there: a key may begin with a #.
  if (words.size() > 3 && words[3][0] == '#') words.resize(3);
  if (words.size() != 3) {
    return absl::InvalidArgumentError(
        "a rule has three words: the client, its rights, and one key or "
        "prefix, as in \"cert:web-1 acquire,force jobs/*\"");
  }
  const auto [kind, name] = SplitWho(words[0]);
  std::optional<KeyPattern> who = ParseKeyPattern(words[0]);
  if (!who.has_value() || name.empty() ||
      (kind != "user" && kind != "group" && kind != "cert")) {
    return Wrong(words[0], "is not user:NAME, group:NAME or cert:NAME");
  }
  std::optional<KeyPattern> keys = ParseKeyPattern(words[2]);
  if (!keys.has_value()) {
    return Wrong(words[2],
                 "has a * before its end, or an invalid backslash escape; "
                 "write one key or prefix in each rule, without quotes");
  }
  Rule rule = {{.who = *std::move(who), .keys = *std::move(keys)}};
  if (kind != "cert" && name != "*") rule.account = std::string{words[0]};
  rule.has_punctuation = words[0].find_first_of(",\"'") != line.npos ||
                         words[2].find_first_of(",\"'") != line.npos;
  for (const absl::string_view word : absl::StrSplit(words[1], ',')) {
    const std::optional<Right> right =
        ParseRight(absl::StripAsciiWhitespace(word));
    if (!right.has_value()) {
      return Wrong(word, absl::StrCat("is not one of ",
                                      absl::StrJoin(kRightNames, ", ")));
    }
    if (right == Right::kAdminister && words[2] != "*") {
      return Wrong(word, "applies to the whole cluster: write * for its keys");
    }
    rule.rights.push_back(*right);
  }
  return rule;
}

absl::StatusOr<AccessRules> AccessRules::Parse(absl::string_view text,
                                               const FindAccount& find) {
  AccessRules all;
  int number = 0;
  bool has_administrator = false;
  absl::ConsumePrefix(&text, "\xef\xbb\xbf");  // of editors on Windows
  for (absl::string_view line : absl::StrSplit(text, '\n')) {
    ++number;
    line = absl::StripAsciiWhitespace(line);
    if (line.empty() || line[0] == '#') continue;
    absl::StatusOr<Rule> rule = all.rules_.size() < kRulesMax
                                    ? ParseRule(line)
                                    : absl::InvalidArgumentError(absl::StrCat(
                                          "more than ", kRulesMax, " rules"));
    if (!rule.ok()) {
      return absl::InvalidArgumentError(absl::StrCat(
          "line ", number, ": ",
          absl::StrContains(line, '\r') ? kBareReturn
                                        : rule.status().message()));
    }
    rule->line = number;
    has_administrator |=
        absl::c_linear_search(rule->rights, Right::kAdminister);
    if (!rule->account.empty()) {
      all.accounts_.try_emplace(rule->account, Account{.line = number});
    }
    all.rules_.push_back(*std::move(rule));
  }
  if (find != nullptr) all.LookUpNames(find, nullptr);
  if (has_administrator) return all;
  // A comment may have swallowed the rules.
  if (absl::StrContains(absl::StrReplaceAll(text, {{"\r\n", ""}}), '\r'))
    return absl::InvalidArgumentError(kBareReturn);
  return absl::InvalidArgumentError(
      "these rules lock all administrators out: add one such as \"user:root "
      "administer *\"");
}

absl::StatusOr<AccessRules> AccessRules::Load(const std::string& path,
                                              const FindAccount& find) {
  const absl::StatusOr<std::string> text =
      ReadSmallFile(path, "the access file");
  if (!text.ok()) return text.status();
  absl::StatusOr<AccessRules> rules = Parse(*text, find);
  if (rules.ok()) return rules;
  return absl::InvalidArgumentError(
      absl::StrCat("access file ", path, ": ", rules.status().message()));
}

std::vector<std::string> AccessRules::ListAccounts() const {
  std::vector<std::string> accounts;
  for (const auto& [who, account] : accounts_) accounts.push_back(who);
  return accounts;
}

bool AccessRules::LookUpNames(const FindAccount& find,
                              const AccessRules* former) {
  bool has_changed = false;
  for (auto& [who, account] : accounts_) {
    const absl::StatusOr<uint32_t> found = find(who);
    const Account before = account;
    account.lookup = found.status();
    if (found.ok()) {
      account.number = *found;
    } else if (former != nullptr && former->accounts_.contains(who)) {
      account.number = former->accounts_.at(who).number;
    }
    has_changed |=
        account.lookup != before.lookup || account.number != before.number;
  }
  // The kernel names callers by number, and no caller has an empty name.
  for (Rule& rule : rules_) {
    if (rule.account.empty()) continue;
    const std::optional<uint32_t> number = accounts_.at(rule.account).number;
    rule.who = {number.has_value()
                    ? absl::StrCat(SplitWho(rule.account).first, ":", *number)
                    : ""};
  }
  return has_changed;
}

std::vector<std::string> AccessRules::DescribeUnknownNames() const {
  std::vector<std::string> sentences;
  for (const auto& [who, account] : accounts_) {
    if (account.lookup.ok()) continue;
    const bool is_late = absl::IsUnavailable(account.lookup);
    const auto [kind, name] = SplitWho(who);
    sentences.push_back(absl::StrCat(
        "line ", account.line,
        is_late ? ": the name service does not answer for the " : ": unknown ",
        kind, " \"", Escape(name), "\", ",
        account.number.has_value()
            ? absl::StrCat("whose rules still apply to its former id ",
                           *account.number)
            : "whose rules allow nothing",
        is_late ? "; repair it, or write the numeric id"
                : "; correct or remove them"));
  }
  return sentences;
}

std::vector<std::string> AccessRules::Warnings() const {
  std::vector<std::string> warnings = DescribeUnknownNames();
  for (const Rule& rule : rules_) {
    if (!rule.has_punctuation) continue;
    warnings.push_back(absl::StrCat(
        "line ", rule.line,
        ": a comma or a quote is taken as part of the name or key; write one "
        "rule for each, without quotes (or \\x2c, \\x22, \\x27 if it is "
        "meant)"));
  }
  return warnings;
}

absl::StatusOr<int> AccessRules::Check(const Caller& caller,
                                       const Need& need) const {
  for (const Rule& rule : rules_) {
    if (rule.Allows(caller.names, need)) return rule.line;
  }
  return absl::PermissionDeniedError(ExplainDenial(caller.name(), need));
}

std::string AccessRules::ExplainDenial(absl::string_view name,
                                       const Need& need) {
  // An escaped key may be longer than the text of a reply.
  constexpr size_t kShownMax = 256;
  const KeyPattern shown = {
      need.keys.text.substr(0, kShownMax),
      need.keys.is_prefix || need.keys.text.size() > kShownMax};
  return absl::StrCat(
      "access denied: the agent's access rules (see --access-file) have no "
      "rule such as \"",
      ToString(KeyPattern{std::string(name)}), " ",
      kRightNames[static_cast<size_t>(need.right)], " ", ToString(shown), "\"");
}

}  // namespace cachalot
