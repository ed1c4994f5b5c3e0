#include "tools/cli/cron/mail_message.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "engine/jobs/field_text.h"
#include "io/os/escape.h"

namespace cachalot::tools {
namespace {

// RFC 5322, 2.1.1 allows 998, and a mailer may put "." or ">" before a line.
constexpr size_t kMailLineBytesMax = 996;
// Escaping can make four bytes of one, and the result must fit a line.
constexpr size_t kHeaderBytesMax = 240;
// RFC 2045, 6.7 allows 76, of which one is the "=" of a soft line break.
constexpr size_t kQuotedLineBytesMax = 75;
// A line with an encoded word has at most 76 bytes (RFC 2047, 2).
constexpr size_t kEncodedWordBytesMax = 36;

bool IsVisibleAscii(char letter) { return letter >= ' ' && letter <= '~'; }

bool IsAddress(absl::string_view text) {
  return !text.empty() && text[0] != '-' && text.size() <= kHeaderBytesMax &&
         absl::c_all_of(text, [](char letter) {
           return absl::ascii_isalnum(static_cast<unsigned char>(letter)) ||
                  absl::StrContains("@.-_+=%'", letter);
         });
}

bool ContinuesCharacter(char byte) {
  return (static_cast<unsigned char>(byte) & 0xc0U) == 0x80;
}

// At most `bytes` of `text`, without a part of a UTF-8 character.
absl::string_view WholeCharacters(absl::string_view text, size_t bytes) {
  if (text.size() <= bytes) return text;
  for (int i = 0; i < 3 && bytes > 0 && ContinuesCharacter(text[bytes]); ++i)
    --bytes;
  return text.substr(0, bytes);
}

// The words before the first that needs RFC 2047 stay plain, for mail filters.
std::string TextHeader(absl::string_view name, absl::string_view value) {
  const std::string text = Escape(WholeCharacters(value, kHeaderBytesMax));
  const size_t special =
      std::min(text.find("=?"),
               static_cast<size_t>(absl::c_find_if_not(text, IsVisibleAscii) -
                                   text.begin()));
  if (special == text.size()) return absl::StrCat(name, ": ", text, "\n");
  const size_t blank = text.rfind(' ', special);
  absl::string_view rest = text;
  std::vector<std::string> lines;
  if (blank != std::string::npos) {
    lines.push_back(text.substr(0, blank));
    rest.remove_prefix(blank + 1);
  }
  while (!rest.empty()) {
    const absl::string_view word = WholeCharacters(rest, kEncodedWordBytesMax);
    lines.push_back(absl::StrCat("=?UTF-8?B?", absl::Base64Escape(word), "?="));
    rest.remove_prefix(word.size());
  }
  return absl::StrCat(name, ": ", absl::StrJoin(lines, "\n "), "\n");
}

// The variable `name`, if it can stand in a MIME header.
std::string MimeSetting(const Crontab::Job& job, absl::string_view name,
                        const std::string& otherwise) {
  const std::string value(absl::StripAsciiWhitespace(absl::StrReplaceAll(
      WithPlainSpaces(job.variables.Find(name).value), {{"\t", " "}})));
  const bool is_usable = !value.empty() && value.size() <= kHeaderBytesMax &&
                         absl::c_all_of(value, IsVisibleAscii);
  return is_usable ? value : otherwise;
}

std::string MailDomain(const MailOrigin& origin) {
  for (const std::string& name : {origin.domain, origin.host}) {
    if (IsAddress(name) && !absl::StrContains(name, '@')) return name;
  }
  return "localhost";
}

// Whether mailers pass the lines on unchanged (RFC 2045, 2.7 and 2.8).
bool NeedsNoEncoding(absl::string_view text, bool allows_8bit) {
  for (const absl::string_view line : absl::StrSplit(text, '\n')) {
    if (line.size() > kMailLineBytesMax || !IsPlainLine(line)) return false;
  }
  return allows_8bit ? IsUtf8(text) : absl::c_all_of(text, [](char letter) {
    return absl::ascii_isascii(static_cast<unsigned char>(letter));
  });
}

// RFC 2045, 6.7.
void AppendQuotedPrintable(absl::string_view line, std::string& body) {
  size_t width = 0;
  for (size_t i = 0; i < line.size(); ++i) {
    const bool is_literal = line[i] == ' ' || line[i] == '\t'
                                ? i + 1 < line.size()
                                : IsVisibleAscii(line[i]) && line[i] != '=';
    const std::string code =
        is_literal
            ? std::string(1, line[i])
            : absl::StrFormat("=%02X", static_cast<unsigned char>(line[i]));
    if (width + code.size() > kQuotedLineBytesMax) {
      body += "=\n";
      width = 0;
    }
    body += code;
    width += code.size();
  }
  body += '\n';
}

// For output that must not be encoded again.
void AppendBroken(absl::string_view line, std::string& body) {
  const std::string plain =
      absl::StrReplaceAll(absl::StripSuffix(line, "\r"),
                          {{"\r", " "}, {absl::string_view("\0", 1), " "}});
  absl::string_view rest = plain;
  do {
    const absl::string_view part = WholeCharacters(rest, kMailLineBytesMax);
    absl::StrAppend(&body, part, "\n");
    rest.remove_prefix(part.size());
  } while (!rest.empty());
}

// The MIME headers, the empty line and the body.
std::string MailContent(const Crontab::Job& job, absl::string_view output) {
  const std::string type =
      MimeSetting(job, "CONTENT_TYPE", "text/plain; charset=UTF-8");
  std::string encoding = MimeSetting(job, "CONTENT_TRANSFER_ENCODING", "8bit");
  const std::string lower = absl::AsciiStrToLower(encoding);
  // With another encoding, the job has encoded its output itself. RFC 2045, 6.4
  // forbids an encoding for the two composite types.
  const bool may_encode =
      (lower == "7bit" || lower == "8bit" || lower == "binary") &&
      !absl::StartsWithIgnoreCase(type, "multipart/") &&
      !absl::StartsWithIgnoreCase(type, "message/");
  const bool encodes = may_encode && !NeedsNoEncoding(output, lower != "7bit");
  if (encodes) encoding = "quoted-printable";
  std::string content =
      absl::StrCat("MIME-Version: 1.0\nContent-Type: ", type,
                   "\nContent-Transfer-Encoding: ", encoding, "\n\n");
  for (const absl::string_view line :
       absl::StrSplit(absl::StripSuffix(output, "\n"), '\n'))
    (encodes ? AppendQuotedPrintable : AppendBroken)(line, content);
  return content;
}

}  // namespace

std::vector<std::string> ParseAddresses(absl::string_view list) {
  // "0" means no mail.
  if (list == "0") return {};
  std::vector<std::string> addresses;
  for (const absl::string_view item :
       absl::StrSplit(WithPlainSpaces(list), ',', absl::SkipWhitespace())) {
    if (!IsAddress(addresses.emplace_back(absl::StripAsciiWhitespace(item))))
      return {};
  }
  return addresses;
}

void OutputExcerpt::Append(absl::string_view output) {
  total_bytes_ += output.size();
  const absl::string_view first = output.substr(0, part_bytes_ - head_.size());
  absl::StrAppend(&head_, first);
  absl::StrAppend(&tail_, output.substr(first.size()));
  if (tail_.size() > 2 * part_bytes_)
    tail_.erase(0, tail_.size() - part_bytes_);
}

std::string OutputExcerpt::ToString() const {
  if (total_bytes_ <= 2 * part_bytes_) return head_ + tail_;
  // Each part has whole lines, unless that would cost much of it.
  absl::string_view head = WholeCharacters(head_, head_.size() - 1);
  if (const size_t end = head.rfind('\n');
      end != absl::string_view::npos && head.size() - end <= kMailLineBytesMax)
    head = head.substr(0, end + 1);
  absl::string_view tail = tail_;
  tail.remove_prefix(tail.size() - part_bytes_);
  if (const size_t end = tail.find('\n');
      end < std::min(kMailLineBytesMax, tail.size() / 2))
    tail.remove_prefix(end + 1);
  for (int i = 0; i < 3 && !tail.empty() && ContinuesCharacter(tail[0]); ++i)
    tail.remove_prefix(1);
  return absl::StrCat(head, absl::EndsWith(head, "\n") ? "" : "\n", "[",
                      total_bytes_ - head.size() - tail.size(),
                      " more bytes are only in the log]\n", tail);
}

std::string ComposeMail(const Crontab::Job& job, const MailOrigin& origin,
                        absl::string_view output) {
  const std::string domain = MailDomain(origin);
  const auto addresses = [&](absl::string_view variable) {
    std::vector<std::string> list =
        ParseAddresses(job.variables.Find(variable).value);
    for (std::string& address : list) {
      if (!absl::StrContains(address, '@'))
        absl::StrAppend(&address, "@", domain);
    }
    return list;
  };
  const std::vector<std::string> from = addresses("MAILFROM");
  return absl::StrCat(
      "From: ", from.empty() ? "root@" + domain + " (Cron Daemon)" : from[0],
      "\nTo: ", absl::StrJoin(addresses("MAILTO"), ",\n "), "\n",
      TextHeader("Subject", absl::StrCat("Cron <", origin.user, "@",
                                         origin.host, "> ", job.command)),
      "Date: ",
      absl::FormatTime("%a, %d %b %E4Y %H:%M:%S %z", origin.time, origin.zone),
      "\nMessage-ID: <", absl::ToUnixNanos(origin.time), ".", origin.process,
      "@", domain, ">\n", TextHeader("X-Cachalot-Job", job.name),
      "Auto-Submitted: auto-generated\n", MailContent(job, output));
}

}  // namespace cachalot::tools
