#include "dataplane/engine/leaving_statsz.hh"

#include "protocol/json_reader.hh"

#include <algorithm>
#include <charconv>

namespace wirebird::engine {
namespace {

constexpr std::size_t observed_servers_max = 1024;
/// nats-server sends an event at least every 30 s.
constexpr duration silence_max = std::chrono::seconds(35);
constexpr std::size_t observed_tags_max = 64;
constexpr std::array<std::string_view, 2> storage_kinds{"memory", "storage"};

/// returns: the position of the value of a member of "statsz", or the size of the event. The engine
/// writes JSON without white space, and a quote within a string has a backslash.
std::size_t statsz_value_at(std::string_view event, std::string_view prefix,
                            std::string_view name) {
  const std::string key = std::string("\"").append(prefix).append(name).append("\":");
  const std::size_t found = event.find(key, event.find(R"("statsz":{)"));
  return found == std::string_view::npos ? event.size() : found + key.size();
}

std::uint64_t statsz_number(std::string_view event, std::string_view prefix,
                            std::string_view name) {
  std::uint64_t number = 0;
  std::from_chars(event.data() + statsz_value_at(event, prefix, name), event.data() + event.size(),
                  number);
  return number;
}

}  // namespace

leaving_statsz::server leaving_statsz::read(std::string_view event) {
  server found;
  const std::array<protocol::json_member, 4> of_sender{{{"name", &found.name},
                                                        {"id", &found.id},
                                                        {"cluster", &found.cluster},
                                                        {"tags", &found.tags}}};
  const protocol::json_members sender{of_sender};
  const std::array<protocol::json_member, 1> members{{{"server", &sender}}};
  if (!protocol::read_json_object(event, members)) return {};
  // The tags that Wirebird gives each engine are not meant for placements.
  std::erase_if(found.tags, [](const std::string& tag) { return tag.starts_with("wirebird-"); });
  std::ranges::sort(found.tags);
  for (std::size_t i = 0; i < storage_kinds.size(); ++i) {
    const std::uint64_t limit = statsz_number(event, "max_", storage_kinds[i]);
    found.used[i] = std::max(statsz_number(event, "", storage_kinds[i]),
                             statsz_number(event, "reserved_", storage_kinds[i]));
    found.free[i] = limit - std::min(limit, found.used[i]);
  }
  return found;
}

void leaving_statsz::observe(std::string_view event, instant now) {
  server other = read(event);
  other.running_until = now + silence_max;
  if (other.name.empty() || other.tags.size() > observed_tags_max) return;
  if (others_.size() < observed_servers_max || others_.contains(other.name)) {
    server& known = others_[other.name];
    known = std::move(other);
  }
}

void leaving_statsz::on_end(std::string_view subject) noexcept {
  subject = subject.substr(0, subject.rfind('.'));
  for (auto& [name, other] : others_)
    if (subject.substr(subject.rfind('.') + 1) == other.id) other.running_until = instant::min();
}

std::string leaving_statsz::edited(std::string event, instant now) const {
  const server own = read(event);
  std::array<std::uint64_t, 2> shown = own.free;
  std::uint64_t neighbours = 0;
  std::uint64_t substitutes = 0;  // they match every placement by tags that this server matches
  for (const auto& [name, other] : others_) {
    if (other.cluster != own.cluster || name == own.name) continue;
    ++neighbours;
    if (now >= other.running_until) continue;
    const bool is_excluded = std::ranges::find(other.tags, "!jetstream") != other.tags.end();
    if (!is_excluded && std::ranges::includes(other.tags, own.tags)) ++substitutes;
    for (std::size_t i = 0; i < shown.size(); ++i)
      if (other.free[i] > 0) shown[i] = std::min(shown[i], other.free[i] / 2);
  }
  // The servers that were observed may include some that the cluster has removed.
  neighbours = std::min(neighbours + 1,
                        std::max<std::uint64_t>(statsz_number(event, "", "cluster_size"), 1)) -
               1;
  substitutes = std::min(substitutes, neighbours);
  for (std::size_t i = 0; i < shown.size(); ++i)
    if (const std::size_t at = statsz_value_at(event, "max_", storage_kinds[i]); at < event.size())
      event.replace(at, event.find_first_of(",}", at) - at, std::to_string(own.used[i] + shown[i]));
  constexpr std::string_view tags = R"("tags":[)";
  if (const std::size_t at = event.find(tags);
      at != std::string::npos && substitutes >= (neighbours <= 3 ? 3U : 5U))
    event.insert(at + tags.size(), R"("!jetstream",)");
  return event;
}

}  // namespace wirebird::engine
