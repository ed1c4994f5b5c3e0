#include "tools/cli/help.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"

namespace cachalot::tools {
namespace {

constexpr size_t kHelpColumns = 100;
constexpr size_t kOptionIndent = 28;
constexpr size_t kCommandIndent = 19;

// The options that the guide uses, which come first in their command's help.
constexpr std::pair<absl::string_view, absl::string_view> kEverydayOptions[] = {
    {"agent",
     "--dev --config --check-config --cluster --bind --join --founders "
     "--data-dir --cert --cert-key --ca --crl --clients --http"},
    {"run", "--wait --ttl --time-limit"},
    {"elect", "--ttl --grace"},
    {"cron", "--zone --time-limit"},
    {"try", "--ttl --print-token"},
    {"lock", "--wait --ttl --print-token"},
    {"release", "--token --force --reason"}};

bool IsEveryday(const CLI::App& command, const CLI::Option& option) {
  for (const auto& [name, flags] : kEverydayOptions) {
    if (name != command.get_name()) continue;
    for (const absl::string_view flag : absl::StrSplit(flags, ' ')) {
      if (option.check_name(std::string{flag})) return true;
    }
  }
  return false;
}

std::string HeadingOf(const CLI::App& command, const CLI::Option& option) {
  if (!option.nonpositional()) return "Arguments";
  return IsEveryday(command, option) ? "Everyday options" : option.get_group();
}

// Appends `text` to `line`, and continues on lines that begin at `indent`.
std::string Wrapped(std::string line, absl::string_view text, size_t indent) {
  std::string lines;
  for (const absl::string_view word : absl::StrSplit(text, ' ')) {
    if (line.size() > indent && line.size() + 1 + word.size() > kHelpColumns) {
      absl::StrAppend(&lines, std::exchange(line, std::string(indent, ' ')),
                      "\n");
    }
    absl::StrAppend(&line, line.size() > indent ? " " : "", word);
  }
  return absl::StrCat(lines, line, "\n");
}

std::string HelpEntry(absl::string_view name, absl::string_view text,
                      size_t indent) {
  std::string head = absl::StrCat("  ", name);
  if (head.size() + 2 > indent) {
    return head + "\n" + Wrapped(std::string(indent, ' '), text, indent);
  }
  head.resize(indent, ' ');
  return Wrapped(head, text, indent);
}

std::string NameInHelp(const CLI::Option& option) {
  if (!option.nonpositional()) {
    return absl::StrCat(absl::AsciiStrToUpper(option.get_name(true)),
                        option.get_expected_max() > 1 ? "..." : "");
  }
  const std::string type = option.get_type_name();
  const bool has_value = option.get_items_expected_max() > 0 && !type.empty();
  return absl::StrCat(option.get_name(false, /*all_options=*/true),
                      has_value ? " " + type : "");
}

// Sections with headings, in the order in which they were first named.
class HelpSections {
 public:
  void Add(const std::string& heading, absl::string_view entry) {
    auto section = absl::c_find_if(
        sections_, [&](const auto& each) { return each.first == heading; });
    if (section == sections_.end()) {
      section = sections_.insert(section, {heading, ""});
    }
    absl::StrAppend(&section->second, entry);
  }
  std::string ToString() const {
    std::string text;
    for (const auto& [heading, entries] : sections_) {
      if (!entries.empty())
        absl::StrAppend(&text, "\n", heading, ":\n", entries);
    }
    return text;
  }

 private:
  std::vector<std::pair<std::string, std::string>> sections_;
};

}  // namespace

std::string FormatHelp(const CLI::App& app) {
  const CLI::App* const parent = app.get_parent();
  std::string usage =
      absl::StrCat("Usage: ", parent == nullptr ? "" : parent->get_name() + " ",
                   app.get_name());
  HelpSections sections;
  const std::vector<const CLI::App*> commands = app.get_subcommands({});
  sections.Add(kEverydayCommands, "");
  for (const CLI::App* command : commands) {
    const std::string text = command->get_description();
    sections.Add(command->get_group(),
                 HelpEntry(command->get_name(), text.substr(0, text.find('\n')),
                           kCommandIndent));
  }
  usage += commands.empty() ? " [OPTIONS]" : " COMMAND [OPTIONS]";
  sections.Add("Arguments", "");
  sections.Add("Everyday options", "");
  sections.Add("Options", "");
  std::vector<const CLI::Option*> options = app.get_options();
  std::stable_partition(options.begin(), options.end(), [&](const auto* each) {
    return each != app.get_help_ptr();
  });
  for (const CLI::Option* option : options) {
    if (option->get_group().empty()) continue;
    const std::string name = NameInHelp(*option);
    if (!option->nonpositional()) {
      const std::string word = name == "COMMAND..." ? "-- " + name : name;
      usage += option->get_required() ? " " + word : " [" + word + "]";
    }
    sections.Add(HeadingOf(app, *option),
                 HelpEntry(name, option->get_description(), kOptionIndent));
  }
  std::string help = usage + "\n\n";
  const std::string description = app.get_description();
  for (const absl::string_view line : absl::StrSplit(description, '\n')) {
    help += Wrapped("", line, 0);
  }
  return absl::StrCat(help, sections.ToString(), "\n", app.get_footer());
}

}  // namespace cachalot::tools
