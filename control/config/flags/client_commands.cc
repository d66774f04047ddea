#include "control/config/flags/client_commands.hh"

#include <algorithm>
#include <cctype>
#include <vector>

namespace wirebird::config {

namespace {

/// Counts inserted, deleted, replaced and swapped letters. requires: `name` is in lower case.
std::size_t edit_distance(std::string_view word, std::string_view name) {
  const std::size_t width = name.size() + 1;
  std::vector<std::size_t> costs((word.size() + 1) * width);
  const auto cost = [&](std::size_t row, std::size_t column) -> std::size_t& {
    return costs[row * width + column];
  };
  const auto agree = [&](std::size_t row, std::size_t column) {
    return std::tolower(static_cast<unsigned char>(word[row - 1])) == name[column - 1];
  };
  for (std::size_t i = 0; i <= word.size(); ++i)
    for (std::size_t k = 0; k <= name.size(); ++k) {
      cost(i, k) = i == 0 || k == 0 ? i + k
                                    : std::min({cost(i - 1, k) + 1, cost(i, k - 1) + 1,
                                                cost(i - 1, k - 1) + (agree(i, k) ? 0U : 1U)});
      if (i > 1 && k > 1 && agree(i, k - 1) && agree(i - 1, k))
        cost(i, k) = std::min(cost(i, k), cost(i - 2, k - 2) + 1);
    }
  return cost(word.size(), name.size());
}

}  // namespace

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
       "--tlscert", "--tlskey", "--context", "--inbox-prefix", "--connection-name", "--timeout"});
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
  std::string_view best;
  std::size_t bound = word.size() > 5 ? 3 : 2;
  const auto consider = [&](std::string_view name) {
    const std::size_t distance = edit_distance(word, name);
    if (name.empty() || distance >= bound) return;
    best = name;
    bound = distance;
  };
  for (const client_command& each : client_commands) {
    consider(each.name);
    consider(each.alias);
  }
  consider("help");
  consider("version");
  return best;
}

}  // namespace wirebird::config
