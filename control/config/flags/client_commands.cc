#include "control/config/flags/client_commands.hh"

#include "protocol/spelling.hh"

#include <algorithm>

namespace wirebird::config {

const client_command* find_client_command(std::string_view word) noexcept {
  for (const client_command& each : client_commands)
    if (!word.empty() && (word == each.name || word == each.alias)) return &each;
  return nullptr;
}

std::string client_command_list() {
  std::string text;
  for (const client_command& each : client_commands) {
    text.append("  ").append(each.name).append(10 - each.name.size(), ' ').append(each.summary);
    if (!each.alias.empty()) text.append(" (alias: ").append(each.alias) += ')';
    text += '\n';
  }
  return text;
}

std::size_t count_connection_options(std::span<const char* const> arguments) noexcept {
  constexpr auto with_value = std::to_array<std::string_view>(
      {"-s", "--server", "--user", "--password", "--token", "--creds", "--nkey", "--tlsca",
       "--tlscert", "--tlskey", "--context", "--inbox-prefix", "--connection-name", "--timeout",
       "--login"});
  constexpr auto switches = std::to_array<std::string_view>(
      {"--tlsfirst", "--no-context", "--shuffle", "--skip-announced", "--overlap"});
  std::size_t count = 0;
  while (count < arguments.size()) {
    const std::string_view word = arguments[count];
    const std::string_view name = word.substr(0, word.find('='));
    const bool takes_value = std::ranges::count(with_value, name) > 0;
    if (!takes_value && std::ranges::count(switches, word) == 0) break;
    const std::size_t end = count + (takes_value && name == word ? 2U : 1U);
    // `-s -n top` starts a server named top that logs to syslog.
    if (end > arguments.size() || (name == "-s" && arguments[end - 1][0] == '-')) break;
    count = end;
  }
  return count;
}

std::string_view similar_command(std::string_view word) {
  protocol::nearest_name nearest(word);
  for (const client_command& each : client_commands) {
    nearest.consider(each.name);
    nearest.consider(each.alias);
  }
  nearest.consider("help version");
  return nearest.best();
}

}  // namespace wirebird::config
