#include "tools/agent/config_file.h"

#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <optional>
#include <set>
#include <system_error>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "io/os/escape.h"
#include "io/os/typed_text.h"
#include "tools/base/spelling.h"

// toml++ 3.3 asserts things of its input, which it then checks after all. With
// NDEBUG it would tell the compiler to assume them.
#pragma push_macro("NDEBUG")
#undef NDEBUG
#define TOML_ASSERT(condition) static_assert(true)
#include "absl/algorithm/container.h"
#include "absl/strings/str_format.h"
#include "toml++/toml.h"
#pragma pop_macro("NDEBUG")

namespace cachalot::tools {
namespace {

// Optional; rises if a name ever changes its meaning.
constexpr char kVersionName[] = "config-version";

// What belongs to one start, or to one call.
constexpr const char* kNotInFiles[] = {
    "config",    "check-config",    "print-config", "help",
    "bootstrap", "force-bootstrap", "dev"};

std::string NameOf(const CLI::Option& option) {
  return option.get_lnames().empty() ? "" : option.get_lnames().front();
}

bool MayBeInFiles(absl::string_view name) {
  return !name.empty() && !absl::c_linear_search(kNotInFiles, name);
}

// "; did you mean NAME?", or nothing.
std::string Suggestion(const CLI::App& command, absl::string_view typed,
                       std::string (*spell)(absl::string_view)) {
  std::vector<std::string> names = {"config"};
  for (const CLI::Option* option : command.get_options()) {
    if (MayBeInFiles(NameOf(*option))) names.push_back(NameOf(*option));
  }
  const std::string intended = FindIntended(typed, names);
  return intended.empty()
             ? ""
             : absl::StrCat("; did you mean ", spell(intended), "?");
}

// The option that "session-ttl", "session_ttl" and "SESSION_TTL" all name.
std::string OptionNamed(absl::string_view typed) {
  const std::string name =
      absl::AsciiStrToLower(absl::StrReplaceAll(typed, {{"_", "-"}}));
  return name == "seeds" ? "join" : name;  // as the library calls it
}

// A value as a person would write it on the command line; nothing if it is
// none of these.
std::optional<std::string> TextOf(const toml::node& node) {
  if (const auto* text = node.as_string()) return text->get();
  if (const auto* number = node.as_integer()) {
    return absl::StrCat(number->get());
  }
  if (const auto* word = node.as_boolean()) {
    return word->get() ? "true" : "false";
  }
  return std::nullopt;
}

std::optional<std::vector<std::string>> TextsOf(const toml::node& node) {
  std::vector<std::string> texts;
  const auto add = [&texts](const toml::node& each) {
    std::optional<std::string> text = TextOf(each);
    if (text.has_value()) texts.push_back(*std::move(text));
    return text.has_value();
  };
  const toml::array* const list = node.as_array();
  const bool is_sound = list == nullptr
                            ? add(node)
                            : std::all_of(list->begin(), list->end(), add);
  if (!is_sound || texts.empty()) return std::nullopt;
  return texts;
}

// "session-ttl" is in CACHALOT_SESSION_TTL.
std::string VariableOf(absl::string_view option) {
  return absl::StrCat("CACHALOT_", absl::AsciiStrToUpper(absl::StrReplaceAll(
                                       option, {{"-", "_"}})));
}

// Empty: it is not set, or to nothing.
std::string Read(absl::string_view option) {
  const char* const value = std::getenv(VariableOf(option).c_str());
  return value == nullptr ? "" : value;
}

// Nothing is a directory, too: none. For all others an empty variable is as
// good as none.
bool IsSetToNothing(absl::string_view option) {
  return option == "state-dir" && Read(option).empty() &&
         std::getenv(VariableOf(option).c_str()) != nullptr;
}

// Other variables with this prefix belong to clients, or to Kubernetes.
void WarnAboutMisspeltVariables(const CLI::App& command) {
  for (char** entry = environ; *entry != nullptr; ++entry) {
    const absl::string_view whole = *entry;
    const absl::string_view variable = whole.substr(0, whole.find('='));
    if (!absl::StartsWith(variable, "CACHALOT_")) continue;
    const std::string name =
        OptionNamed(variable.substr(variable.find('_') + 1));
    const std::string suggestion = Suggestion(command, name, VariableOf);
    const bool is_known = variable == VariableOf(name) &&
                          command.get_option_no_throw("--" + name) != nullptr;
    if (is_known || suggestion.empty()) continue;
    absl::FPrintF(stderr, "cachalot agent: warning: %s is ignored%s\n",
                  Escape(variable), suggestion);
  }
}

std::string ForOneStart(absl::string_view option) {
  return absl::StrCat(option, " applies to a single start: pass it as --",
                      option, " on the command line");
}

// Throws toml::parse_error or CLI::ValidationError.
toml::table ReadToml(const std::string& path) {
  constexpr size_t kBytesMax = size_t{1} << 20;
  // The parser recurses for each dot of a key, without a limit.
  constexpr int kDotsMax = 2000;
  std::ifstream file(path);
  if (!file) return toml::parse_file(path);  // which says why
  std::string text;
  for (char byte; text.size() < kBytesMax && file.get(byte);) text += byte;
  if (const auto plain = WithoutByteOrderMark(text); !plain.ok()) {
    throw CLI::ValidationError(
        absl::StrCat(Escape(path), ": ", plain.status().message()));
  }
  if (!file.eof() || std::count(text.begin(), text.end(), '.') > kDotsMax) {
    throw CLI::ValidationError(absl::StrCat(
        Escape(path),
        " is not a configuration file: it has 1 MiB or more, or more than ",
        kDotsMax, " dots"));
  }
  return toml::parse(text, path);
}

std::string Quoted(const std::string& text) {
  std::ostringstream out;
  out << toml::value<std::string>(text);
  return out.str();
}

// The word in brackets at the end of its help. Empty if it has none, or one
// that takes a sentence.
std::string DefaultOf(const CLI::Option& option) {
  const std::string& help = option.get_description();
  const std::string last = help.substr(help.rfind(' ') + 1);
  const bool is_default = last.starts_with('[') && last.ends_with(']');
  return is_default ? last.substr(1, last.size() - 2) : "";
}

}  // namespace

void ConfigFile::AddTo(CLI::App& command) {
  command
      .add_option_function<std::string>(
          "--config",
          [this, &command](std::string path) {
            // CLI11 also asks for those of the other commands.
            const bool asks_for_help = command.get_help_ptr()->count() > 0;
            if (!command.parsed() || asks_for_help) return;
            ApplyEnvironment(command);
            if (path.empty()) path = Read("config");
            if (!path.empty()) ApplyFile(command, path);
          },
          "read options from this TOML file, in which --session-ttl 30s is "
          "session-ttl = \"30s\"")
      ->force_callback()  // also without it
      ->type_name("FILE");
  command.add_flag("--print-config", is_to_be_printed_,
                   "print each value with its source, and exit");
  command
      .add_flag("--check-config", is_to_be_checked_,
                "check the configuration with its certificates, rules, "
                "directories and addresses, and exit")
      ->excludes("--print-config");
}

void ConfigFile::Take(CLI::Option& option,
                      const std::vector<std::string>& texts,
                      std::string origin) {
  if (option.count() > 0) return;
  option.add_result(texts);
  option.run_callback();
  origins_[&option] = std::move(origin);
}

void ConfigFile::ApplyEnvironment(CLI::App& command) {
  WarnAboutMisspeltVariables(command);
  for (CLI::Option* const option : command.get_options()) {
    const std::string name = NameOf(*option);
    const std::string value = Read(name);
    if (value.empty() && !IsSetToNothing(name)) continue;
    if (name == "config" || name == "help") continue;
    const std::string variable = VariableOf(name);
    try {
      if (!MayBeInFiles(name)) throw CLI::ValidationError(ForOneStart(name));
      const bool is_list = option->get_items_expected_max() > 1;
      Take(*option, is_list ? absl::StrSplit(value, ',') : std::vector{value},
           absl::StrCat("$", variable));
    } catch (const CLI::Error& error) {
      throw CLI::ValidationError(absl::StrCat(variable, ": ", error.what()));
    }
  }
}

void ConfigFile::ApplyFile(CLI::App& command, const std::string& path) {
  const auto fail = [&path](const toml::source_region& where,
                            absl::string_view what) {
    throw CLI::ValidationError(
        absl::StrCat(Escape(path), ":", where.begin.line, ": ", what));
  };
  std::error_code ignored;
  if (std::filesystem::is_directory(path, ignored)) {
    throw CLI::ValidationError(absl::StrCat(Escape(path), " is a directory"));
  }
  toml::table table;
  try {
    table = ReadToml(path);
  } catch (const toml::parse_error& error) {
    const std::string what(error.description());
    if (error.source().begin.line == 0) {
      throw CLI::ValidationError(absl::StrCat(Escape(path), ": ", what));
    }
    fail(error.source(), what);
  }
  path_ = path;
  if (const toml::node* const version = table.get(kVersionName)) {
    if (!version->value<int64_t>().has_value()) {
      fail(version->source(),
           "config-version must be a whole number without quotes: write "
           "config-version = 1");
    }
    if (version->value<int64_t>() != 1) {
      fail(version->source(),
           "only config-version 1 is supported; the file may be for a newer "
           "version of cachalot");
    }
    table.erase(kVersionName);
  }
  std::set<std::string> names;
  for (const auto& [key, node] : table) {
    const std::string name = OptionNamed(std::string(key.str()));
    if (!names.insert(name).second) {
      fail(key.source(), absl::StrCat(Escape(name), " is given twice"));
    }
    CLI::Option* const option = command.get_option_no_throw("--" + name);
    if (option == nullptr) {
      fail(key.source(),
           absl::StrCat("unknown option ", Escape(name),
                        Suggestion(command, name, [](absl::string_view known) {
                          return std::string(known);
                        })));
    }
    if (!MayBeInFiles(name)) {
      fail(key.source(), ForOneStart(name));
    }
    const std::optional<std::vector<std::string>> texts = TextsOf(node);
    if (!texts.has_value()) {
      fail(node.source(), absl::StrCat(name,
                                       " must be a string, a whole number, "
                                       "true, false, or a list of these"));
    }
    try {
      Take(*option, *texts, absl::StrCat(path, ":", node.source().begin.line));
    } catch (const CLI::Error& error) {
      fail(node.source(), error.what());
    }
  }
}

std::string ConfigFile::OriginOf(const CLI::Option& option) const {
  const auto origin = origins_.find(&option);
  return origin == origins_.end() ? "the command line" : Escape(origin->second);
}

std::map<std::string, std::vector<std::string>> ConfigFile::Given(
    const CLI::App& command) const {
  std::map<std::string, std::vector<std::string>> given;
  if (!path_.empty()) given["config"] = {path_};
  for (const CLI::Option* option : command.get_options()) {
    const std::string name = NameOf(*option);
    if (option->count() > 0 && MayBeInFiles(name)) {
      given[name] = option->results();
    }
  }
  return given;
}

std::map<std::string, std::string> ConfigFile::Origins() const {
  std::map<std::string, std::string> by_name;
  for (const auto& [option, origin] : origins_) {
    by_name[NameOf(*option)] = Escape(origin);
  }
  return by_name;
}

void ConfigFile::RequireApart(const CLI::App& command, const std::string& one,
                              const std::string& other) const {
  const CLI::Option* const a = command.get_option("--" + one);
  const CLI::Option* const b = command.get_option("--" + other);
  if (!origins_.contains(a) && !origins_.contains(b)) return;
  if (a->as<std::string>().empty() || b->as<std::string>().empty()) return;
  throw CLI::ValidationError(
      absl::StrCat(one, " (", OriginOf(*a), ") and ", other, " (", OriginOf(*b),
                   ") are mutually exclusive: remove one"));
}

std::string ConfigFile::Print(const CLI::App& command) const {
  std::string text;
  std::string defaults = "\n# By default:\n";
  for (const CLI::Option* option : command.get_options()) {
    const std::string name = NameOf(*option);
    if (!MayBeInFiles(name)) continue;
    if (option->count() == 0) {
      const std::string value = DefaultOf(*option);
      if (value.empty()) continue;
      absl::StrAppend(&defaults, "# ", name, " = ", Quoted(value), "\n");
      continue;
    }
    std::vector<std::string> values;
    for (const std::string& value : option->results()) {
      const bool is_word = value == "true" || value == "false";
      values.push_back(is_word ? value : Quoted(value));
    }
    absl::StrAppend(&text, name, " = ",
                    values.size() == 1
                        ? values[0]
                        : absl::StrCat("[", absl::StrJoin(values, ", "), "]"),
                    "  # ", OriginOf(*option), "\n");
  }
  return text + defaults;
}

}  // namespace cachalot::tools
