#include "control/config/command_line.hh"

#include "control/config/access/refusals.hh"
#include "control/config/access/warnings.hh"
#include "control/config/certificates.hh"
#include "control/config/effective.hh"
#include "control/config/flags/client_commands.hh"
#include "control/config/flags/go_flags.hh"
#include "control/config/flags/usage.hh"
#include "control/config/operators.hh"
#include "control/config/resolve.hh"
#include "control/config/rows/reading.hh"
#include "control/config/rows/tls.hh"
#include "control/config/source_lists.hh"
#include "control/config/version.hh"

#include <algorithm>
#include <filesystem>
#include <span>
#include <string_view>
#include <system_error>
#include <utility>

namespace wirebird::config {

namespace {

constexpr int exit_after_bad_flag = 2;

std::string_view base_name(std::string_view path) {
  const auto slash = path.rfind('/');
  return slash == std::string_view::npos ? path : path.substr(slash + 1);
}

command print(std::string text) {
  return {{}, "", 0, std::move(text), ""};
}

command fail(const std::string& program, const std::string& reason) {
  return {{}, "", 1, "", program + ": " + reason + "\n", reason};
}

/// returns: the last value of the flag; null where it is not given.
const value* last_of(const parsed_flags& flags, std::string_view name) {
  const auto found =
      std::find_if(flags.given.rbegin(), flags.given.rend(),
                   [name](const given_flag& one) { return one.which->name() == name; });
  return found == flags.given.rend() ? nullptr : &found->content;
}

bool is_on(const parsed_flags& flags, std::string_view name) {
  const value* const found = last_of(flags, name);
  return found != nullptr && *found->as<bool>();
}

/// The flag's text; empty where it is not given.
std::string text_of(const parsed_flags& flags, std::string_view name) {
  const value* const found = last_of(flags, name);
  return found == nullptr ? "" : *found->as<std::string>();
}

/// Whether the word is a command that only the `nats` program has.
bool is_nats_command(std::string_view word) noexcept {
  return is_named("account auth consumer context ctx events kv obj object rtt server str stream",
                  word);
}

bool looks_like_file(std::string_view word) {
  const std::filesystem::path path(word);
  std::error_code unknown;
  return is_named(".conf .cfg .config .json", path.extension().string()) ||
         std::filesystem::is_regular_file(path, unknown);
}

/// The first line is nats-server's.
command unknown_command(const std::string& program, std::string_view word, bool has_syslog) {
  std::string text = "unrecognized command: " + quoted(word);
  if (find_client_command(word) != nullptr)
    text += "\nOnly connection options may precede a command, such as -s URL.";
  else if (is_nats_command(word))
    text.append("\nUse the nats program (the NATS CLI) for this command: nats ").append(word) +=
        " --help";
  else if (is_named("start serve run daemon", word))
    text += "\nThe server starts without a command: " + program + " [-c FILE]";
  else if (is_named("stop quit shutdown", word))
    text += "\nTo stop a server, use: " + program + " --signal quit";
  else if (const std::string_view meant = similar_command(word); !meant.empty())
    text.append("\nDid you mean ").append(quoted(meant)) += '?';
  else if (looks_like_file(word))
    text += "\nA configuration file needs the flag -c: " + program + " -c " + quoted(word);
  else if (has_syslog)
    text += "\nWithout a command, -s means --syslog and takes no value.";
  return fail(program, text);
}

std::optional<command> asked_to_print(const parsed_flags& flags, const std::string& program,
                                      std::string_view commit) {
  if (is_on(flags, "version")) return print(version_line(program, commit) + "\n");
  if (is_on(flags, "help")) return print(usage(program));
  if (is_on(flags, "help_tls")) return print(tls_help());
  if (flags.words.empty()) return std::nullopt;
  std::string word = flags.words.front();
  for (char& letter : word)
    if (letter >= 'A' && letter <= 'Z') letter = static_cast<char>(letter - 'A' + 'a');
  if (word == "help") return print(usage(program));
  if (word == "version") return print(version_line(program, commit) + "\n");
  return unknown_command(program, flags.words.front(), is_on(flags, "syslog"));
}

std::string lines_of(const std::vector<std::string>& sentences) {
  std::string text;
  for (const std::string& one : sentences) text += one + "\n";
  return text;
}

/// returns: the complaints that end the start or the check; nothing: there are none.
std::optional<command> judge(const resolved& result, const std::string& program, bool is_check) {
  const bool warned = is_check && !result.warnings.empty();
  const std::string refusals = lines_of(result.refusals);
  if (!result.errors.empty() || warned)
    return fail(program, lines_of(result.warnings) + lines_of(result.errors) + refusals);
  if (!result.conflicts.empty()) return fail(program, refusals + result.conflicts.front());
  if (!refusals.empty()) return fail(program, refusals.substr(0, refusals.size() - 1));
  return std::nullopt;
}

/// Prints the warnings that a start would log, and some more. They do not fail the check.
command finish_check(const options& run, const std::string& program, further_check check) {
  std::string said;
  const auto warn = [&](const std::string& text) {
    said.append(program).append(": warning: ").append(text) += '\n';
  };
  for (const std::string& note : run.notes) warn(note);
  for (const std::string& each : deployment_warnings(run)) warn(each);
  if (check != nullptr) {
    const auto warnings = check(run);
    if (!warnings) return fail(program, warnings.error());
    for (const std::string& each : *warnings) warn(each);
  }
  if (const std::string line = source_summary(run); !line.empty())
    said.append(program).append(": ").append(line) += '\n';
  return {
      {}, "", 0, "", said + program + ": configuration file " + run.config_file + " is valid\n"};
}

command read_options_of(const parsed_flags& flags, const std::string& program, const sources& from,
                        further_check check, const sleep_advice& advice, occasion when) {
  const std::string file = text_of(flags, "config");
  const bool is_check = is_on(flags, "t");
  if (is_check && file.empty())
    return fail(program, "must specify [-c, --config] option to check configuration file syntax");
  read_result read;
  if (!file.empty()) read = read_configuration(file, from);
  if (!read.error.empty()) return fail(program, read.error);
  resolved result = resolve(read.content, flags.given);
  result.run.config_file = file;
  result.run.notes.insert(result.run.notes.end(), read.notes.begin(), read.notes.end());
  if (result.errors.empty() && when == occasion::start)
    for (open_port& each : open_ports(result.run))
      result.refusals.push_back(std::move(each.refusal));
  if (result.errors.empty()) result.errors = load_certificates(result.run, from);
  if (result.errors.empty())
    if (std::string error = load_operators(result.run, from); !error.empty())
      result.conflicts.insert(result.conflicts.begin(), std::move(error));
  if (auto refusal = judge(result, program, is_check)) {
    for (const std::string& note : read.notes)  // they may explain the error
      refusal->error.append(program).append(": warning: ").append(note) += '\n';
    return *std::move(refusal);
  }
  for (std::string& warning : access_warnings(result.run))
    result.run.notes.push_back(std::move(warning));
  if (is_check) return finish_check(result.run, program, check);
  result.run.show_topology = is_on(flags, "topology");
  std::string idle_notice = advice ? advice(result.run) : "";
  if (result.has_written_idle) idle_notice.clear();
  if (!idle_notice.empty()) result.run.idle = idle_strategy::sleep;
  if (is_on(flags, "effective")) return print(effective(result.run));
  if (result.run.log.is_json)
    for (std::string& warning : std::exchange(result.warnings, {}))
      result.run.notes.push_back(std::move(warning));
  return {std::move(result.run), "", 0, "", lines_of(result.warnings), "", std::move(idle_notice)};
}

}  // namespace

command read_command_line(int argc, const char* const* argv, const sources& from,
                          further_check check, std::string_view commit, const sleep_advice& advice,
                          occasion when) {
  const std::string program(argc > 0 ? base_name(argv[0]) : "wirebird");
  const std::span all(argv, static_cast<std::size_t>(argc));
  const auto arguments = all.subspan(all.empty() ? 0 : 1);
  if (const std::size_t at = count_connection_options(arguments);
      at < arguments.size() && arguments[at][0] != '-' &&
      (is_nats_command(arguments[at]) ||
       find_client_command(similar_command(arguments[at])) != nullptr))
    return unknown_command(program, arguments[at], false);
  const parsed_flags flags = parse_flags(arguments);
  // The long usage text would push a suggestion off the screen.
  if (!flags.similar_flag.empty())
    return {{},
            "",
            exit_after_bad_flag,
            "",
            flags.error + "\nDid you mean \"--" + flags.similar_flag +
                "\"? --help lists all options.\n"};
  if (!flags.error.empty())
    return {{}, "", exit_after_bad_flag, usage(program), flags.error + "\n"};
  if (auto asked = asked_to_print(flags, program, commit)) return *std::move(asked);
  if (std::string signal = text_of(flags, "signal"); !signal.empty())
    return {{}, std::move(signal), 0, "", ""};
  command made = read_options_of(flags, program, from, check, advice, when);
  if (made.run && commit != "unknown") made.run->commit = commit;
  return made;
}

}  // namespace wirebird::config
