#include "tools/install/command_page.h"

#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "absl/strings/substitute.h"

namespace cachalot::tools {
namespace {

// Those that --help shows.
std::vector<const CLI::Option*> VisibleOptions(const CLI::App& app) {
  return app.get_options(
      [](const CLI::Option* option) { return !option->get_group().empty(); });
}

std::vector<const CLI::App*> VisibleCommands(const CLI::App& app) {
  return app.get_subcommands([](const CLI::App* command) {
    return !command->get_name().empty() && !command->get_group().empty();
  });
}

// `text` for roff: nothing in it is a request or an escape.
std::string Escaped(absl::string_view text) {
  std::string escaped =
      absl::StrReplaceAll(text, {{"\\", "\\e"}, {"-", "\\-"}, {"'", "\\(aq"}});
  return absl::StrReplaceAll(escaped, {{"\n.", "\n\\&."}});
}

// In the manner of --help: lines that are indented keep their layout.
std::string Paragraphs(absl::string_view text) {
  std::string page;
  bool is_literal = false;
  for (const absl::string_view line : absl::StrSplit(text, '\n')) {
    const bool is_indented = absl::StartsWith(line, " ");
    if (is_indented != is_literal) {
      absl::StrAppend(&page, is_indented ? ".RS\n.nf\n" : ".fi\n.RE\n");
      is_literal = is_indented;
    }
    if (absl::StripAsciiWhitespace(line).empty()) {
      absl::StrAppend(&page, ".PP\n");
    } else {
      absl::StrAppend(&page, "\\&", Escaped(absl::StripAsciiWhitespace(line)),
                      "\n");
    }
  }
  if (is_literal) absl::StrAppend(&page, ".fi\n.RE\n");
  return page;
}

std::string OptionEntry(const CLI::Option& option) {
  const CLI::Formatter formatter;
  const bool is_positional = !option.nonpositional();
  const std::string name = formatter.make_option_name(&option, is_positional);
  return absl::StrCat(
      ".TP\n.B ", Escaped(is_positional ? absl::AsciiStrToLower(name) : name),
      Escaped(formatter.make_option_opts(&option)), "\n\\&",
      Escaped(option.get_description()), "\n");
}

std::string OptionEntries(const CLI::App& app) {
  std::string entries;
  for (const CLI::Option* option : VisibleOptions(app)) {
    absl::StrAppend(&entries, OptionEntry(*option));
  }
  return entries;
}

// " [OPTIONS] KEY [COMMAND...]", as --help has it.
std::string Operands(const CLI::App& app) {
  const CLI::Formatter formatter;
  std::string operands = VisibleOptions(app).empty() ? "" : " [OPTIONS]";
  for (const CLI::Option* option : VisibleOptions(app)) {
    if (option->nonpositional()) continue;
    absl::StrAppend(&operands, " ", formatter.make_option_usage(option));
  }
  if (!VisibleCommands(app).empty()) absl::StrAppend(&operands, " COMMAND");
  return operands;
}

// "--wait", "-w": what may be typed.
std::vector<std::string> Flags(const CLI::App& app) {
  std::vector<std::string> flags;
  for (const CLI::Option* option : VisibleOptions(app)) {
    for (const std::string& name : option->get_lnames()) {
      flags.push_back(absl::StrCat("--", name));
    }
    for (const std::string& name : option->get_snames()) {
      flags.push_back(absl::StrCat("-", name));
    }
  }
  return flags;
}

// The words from which a value or an operand is chosen; empty if it is free.
std::string Choices(const CLI::Option& option) {
  return absl::StrReplaceAll(option.get_option_text(), {{"|", " "}});
}

// Shell code that sets `flags`, `operands` and `values` for `app`. The last is
// set only if the previous word is a flag that takes a value.
std::string DescribeForCompletion(const CLI::App& app,
                                  absl::string_view indent) {
  std::string operands;
  std::string cases;
  std::vector<std::string> free;
  for (const CLI::App* command : VisibleCommands(app))
    absl::StrAppend(&operands, operands.empty() ? "" : " ",
                    command->get_name());
  for (const CLI::Option* option : VisibleOptions(app)) {
    if (!option->nonpositional()) absl::StrAppend(&operands, Choices(*option));
    if (option->get_items_expected_max() == 0) continue;
    for (const std::string& name : option->get_lnames()) {
      if (Choices(*option).empty()) {
        free.push_back("--" + name);
      } else {
        absl::StrAppend(&cases, indent, "  --", name, ") values=\"",
                        Choices(*option), "\" ;;\n");
      }
    }
  }
  if (!free.empty()) {
    absl::StrAppend(&cases, indent, "  ", absl::StrJoin(free, " | "),
                    ") values= ;;\n");
  }
  return absl::StrCat(indent, "flags=\"", absl::StrJoin(Flags(app), " "),
                      "\"\n", indent, "operands=\"", operands, "\"\n", indent,
                      "case \"${previous}\" in\n", cases, indent, "esac\n");
}

// $0 is the program, $1 the cases of its commands, and $2 its own words. Bash
// makes three words of --flag=value. Without an offer it completes file names.
constexpr char kCompletion[] = R"sh(# Completes the command line of $0 in bash.
_$0_words() {
  local word="$${COMP_WORDS[COMP_CWORD]}" previous="$${COMP_WORDS[COMP_CWORD - 1]}"
  local flags operands values=- each first=1
  [[ "$${word}" != = ]] || word=
  [[ "$${previous}" != = ]] || previous="$${COMP_WORDS[COMP_CWORD - 2]}"
  COMPREPLY=()
  case "$${COMP_WORDS[1]}/$$((COMP_CWORD > 1))" in
$1    *)
$2      ;;
  esac
  for each in "$${COMP_WORDS[@]:first:COMP_CWORD - first}"; do
    [[ "$${each}" != -- ]] || return 0
    [[ " $${operands} " != *" $${each} "* ]] || operands=
  done
  if [[ "$${values}" == - ]]; then
    [[ "$${word}" == -* ]] && values="$${flags}" || values="$${operands}"
  fi
  COMPREPLY=($$(compgen -W "$${values}" -- "$${word}"))
}
complete -o default -F _$0_words $0
)sh";

}  // namespace

std::string ToManPage(const CLI::App& app, absl::string_view program,
                      absl::string_view release) {
  const std::string described = app.get_description();
  absl::string_view description = described;
  absl::ConsumePrefix(&description, absl::StrCat(program, ": "));
  std::string page = absl::StrCat(
      ".TH ", absl::AsciiStrToUpper(program), " 1 \"\" \"", release, "\"\n",
      ".SH NAME\n", program, " \\- ", Escaped(description), "\n",
      ".SH SYNOPSIS\n\\fB", program, "\\fR", Escaped(Operands(app)), "\n",
      ".SH OPTIONS\n", OptionEntries(app));
  const std::vector<const CLI::App*> commands = VisibleCommands(app);
  if (!commands.empty()) absl::StrAppend(&page, ".SH COMMANDS\n");
  for (const CLI::App* command : commands) {
    absl::StrAppend(&page, ".SS ", program, " ", command->get_name(),
                    Escaped(Operands(*command)), "\n",
                    Paragraphs(command->get_description()),
                    OptionEntries(*command), ".PP\n",
                    Paragraphs(command->get_footer()));
  }
  absl::StrAppend(&page, ".SH EXAMPLES AND EXIT STATUS\n",
                  Paragraphs(app.get_footer()));
  return page;
}

std::string ToBashCompletion(const CLI::App& app, absl::string_view program) {
  constexpr char kIndent[] = "      ";
  std::string cases;
  for (const CLI::App* command : VisibleCommands(app)) {
    absl::StrAppend(&cases, "    ", command->get_name(), "/1)\n", kIndent,
                    "first=2\n", DescribeForCompletion(*command, kIndent),
                    kIndent, ";;\n");
  }
  return absl::Substitute(kCompletion, program, cases,
                          DescribeForCompletion(app, kIndent));
}

void AddPageFlags(CLI::App& app, absl::string_view program,
                  absl::string_view release) {
  // Thrown within parse(), like the answer to --version, which needs no command
  // either.
  app.add_flag_callback("--man-page",
                        [&app, program = std::string(program),
                         release = std::string(release)] {
                          throw CLI::CallForVersion(
                              ToManPage(app, program, release), 0);
                        })
      ->trigger_on_parse()
      ->group("");
  app.add_flag_callback("--bash-completion",
                        [&app, program = std::string(program)] {
                          throw CLI::CallForVersion(
                              ToBashCompletion(app, program), 0);
                        })
      ->trigger_on_parse()
      ->group("");
}

}  // namespace cachalot::tools
