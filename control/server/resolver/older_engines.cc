#include "control/server/resolver/older_engines.hh"

#include "protocol/json_reader.hh"
#include "protocol/statsz_role.hh"

#include <algorithm>
#include <array>
#include <chrono>
#include <utility>
#include <vector>

namespace wirebird::agent {

namespace {

/// An engine publishes its statistics every 10 s.
constexpr duration older_engine_silence_max = std::chrono::seconds(35);
constexpr std::size_t older_engines_max = 1024;
constexpr std::size_t older_engine_name_bytes_max = 1024;

}  // namespace

older_engines::older_engines(message_sender& client, std::string domain)
    : domain_(std::move(domain)) {
  client.subscribe("$SYS.SERVER.*.STATSZ");
  client.subscribe("$SYS.SERVER.*.SHUTDOWN");
}

void older_engines::on_message(const protocol::message_view& one, instant now) {
  if (!one.subject.starts_with("$SYS.SERVER.")) return;
  std::string name;
  std::string domain;
  std::vector<std::string> tags;
  const std::array<protocol::json_member, 3> fields{
      {{"name", &name}, {"domain", &domain}, {"tags", &tags}}};
  const protocol::json_members server{fields};
  const std::array statistics{protocol::json_member{"server", &server}};
  const bool has_ended = one.subject.ends_with(".SHUTDOWN");
  const bool is_read = has_ended ? protocol::read_json_object(one.body, fields)
                                 : protocol::read_json_object(one.body, statistics);
  if (!is_read || domain != domain_) return;
  name = name.substr(0, older_engine_name_bytes_max);
  expiry_.erase(name);
  if (!has_ended && std::ranges::count(tags, protocol::engine_tag) > 0 &&
      std::ranges::count(tags, protocol::token_engine_tag) == 0 &&
      expiry_.size() < older_engines_max)
    expiry_.emplace(name, now + older_engine_silence_max);
}

bool older_engines::any(instant now) {
  std::erase_if(expiry_, [now](const auto& each) { return each.second <= now; });
  return !expiry_.empty();
}

instant older_engines::next_time() const noexcept {
  instant next = never;
  for (const auto& [name, expires] : expiry_) next = std::min(next, expires);
  return next;
}

}  // namespace wirebird::agent
