#include "control/keeper/engine_log.hh"

#include "protocol/url.hh"

#include <algorithm>
#include <array>
#include <charconv>
#include <utility>

namespace wirebird::agent {

namespace {

using meaning = engine_line::meaning;

constexpr std::array<std::pair<std::string_view, keeper_report>, 5> engine_levels{{
    {"] [DBG] ", keeper_report::debug},
    {"] [INF] ", keeper_report::info},
    {"] [WRN] ", keeper_report::warning},
    {"] [ERR] ", keeper_report::error},
    {"] [FTL] ", keeper_report::error},
}};

constexpr std::array<std::pair<std::string_view, meaning>, 6> state_lines{{
    {"ID: ", meaning::id},
    {"Listening for client connections on ", meaning::client_port},
    {"Server is ready", meaning::ready},
    {"Reloaded server configuration", meaning::reloaded},
    {"Failed to reload server configuration", meaning::reload_failed},
    {"API Level: ", meaning::api_level},
}};

constexpr std::array noise_beginnings{
    "Starting nats-server",
    "Version: ", "Git: ", "Go build: ", "Name: ", "Cluster: ", "Cluster name is ",
    "Using configuration file", "Plaintext passwords", "Listening for ", "Trapped ",
    "Reloaded: ", "Initiating Shutdown", "Server Exiting", "Not extending remote",
    "The option `default_js_domain`", "Remote for System Account",
    "Standalone server started in clustered", "Manually disable standalone",
    // The banner.
    "_ ", "| ", "\\_", "---", "https://"};

bool is_noise(std::string_view text, keeper_report level) noexcept {
  const auto has = [text](std::string_view part) { return text.find(part) != text.npos; };
  const bool is_about_link = text.starts_with("127.0.0.1:") && (has(" - lid:") || has(" - rid:"));
  return text.empty() || (is_about_link && level == keeper_report::info) ||
         (is_about_link && has("Unknown account ") && has(" for remote subject ")) ||
         has("dial tcp 127.0.0.1:0: ") || text.ends_with(" route on 127.0.0.1:0") ||
         has(": the origin was not reachable") ||
         std::ranges::any_of(noise_beginnings,
                             [text](const char* begin) { return text.starts_with(begin); });
}

}  // namespace

engine_line read_engine_line(std::string_view line) noexcept {
  engine_line parsed{.text = line};
  const std::string_view after_pid = line.substr(std::min(line.find(']'), line.size()));
  const auto level = std::ranges::find_if(
      engine_levels, [after_pid](const auto& each) { return after_pid.starts_with(each.first); });
  if (level == engine_levels.end()) return parsed;
  if (line.starts_with('[')) std::from_chars(line.data() + 1, after_pid.data(), parsed.pid);
  parsed.level = level->second;
  parsed.text = after_pid.substr(level->first.size());
  parsed.text.remove_prefix(std::min(parsed.text.find_first_not_of(' '), parsed.text.size()));
  for (const auto& [begin, what] : state_lines)
    if (parsed.text.starts_with(begin)) parsed.what = what;
  if (parsed.level == keeper_report::warning && parsed.text.starts_with("Account [") &&
      parsed.text.find("] lookup for ") != parsed.text.npos)
    parsed.what = meaning::missed_account;
  if (parsed.what == meaning::id) parsed.text.remove_prefix(parsed.text.rfind(' ') + 1);
  if (parsed.what == meaning::client_port)
    parsed.text = protocol::split_authority(parsed.text).port.value_or("");
  if (parsed.what == meaning::other && is_noise(parsed.text, parsed.level))
    parsed.what = meaning::noise;
  return parsed;
}

}  // namespace wirebird::agent
