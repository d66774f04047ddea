#include "control/config/flags/usage.hh"

#include "control/config/flags/client_commands.hh"
#include "control/config/rows/option.hh"

#include <algorithm>
#include <cstddef>

namespace wirebird::config {

namespace {

/// `-a, --addr, --net <host>`, `-ms, --https_port <port>`; a flag without a short name stands
/// further right.
std::string spellings(const option& of) {
  std::string text;
  for (std::string_view rest = of.flags; !rest.empty();) {
    const auto blank = std::min(rest.find(' '), rest.size());
    const std::string_view name = rest.substr(0, blank);
    const bool has_long_form = name.size() == 2 && blank < rest.size();
    const bool is_short = name.size() == 1 || has_long_form || (name[0] >= 'A' && name[0] <= 'Z');
    text += text.empty() ? (is_short ? "" : "    ") : ", ";
    text.append(is_short ? "-" : "--").append(name);
    rest.remove_prefix(std::min(blank + 1, rest.size()));
  }
  if (of.argument.starts_with('<'))
    text.append(" ").append(of.argument);
  else if (!of.argument.empty())
    text.append(" <").append(of.argument).append(">");
  return text;
}

}  // namespace

std::string usage(std::string_view program) {
  constexpr std::size_t help_column = 44;
  std::string text = "\nUsage: " + std::string(program) + " [options]\n";
  text.append("       ").append(program).append(" [-s URL] COMMAND [arguments]\n\n");
  text += "Without a command, it runs a NATS server.\n\nCommands, each with --help:\n";
  text += client_command_list();
  for (const option_table& table : all_options()) {
    std::string lines;
    for (const option& row : table.rows) {
      if (row.flags.empty()) continue;
      std::string line = "    " + spellings(row);
      line.resize(std::max(line.size() + 1, help_column), ' ');
      lines += line + std::string(row.help) + "\n";
    }
    if (!lines.empty()) text += "\n" + std::string(table.title) + ":\n" + lines;
  }
  return text;
}

}  // namespace wirebird::config
