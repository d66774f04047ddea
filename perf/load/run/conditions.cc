#include "perf/load/run/conditions.hh"

#include "perf/load/figures/clock.hh"
#include "perf/load/wire/client_set.hh"
#include "protocol/json_access.hh"

#include <algorithm>
#include <format>

namespace wirebird::load {

namespace {

constexpr std::size_t condition_bytes_max = 40;

void read_durability(const boost::json::value& jsz, server_conditions& into) {
  const std::string mode = text_at(jsz, "/wirebird/durability/mode");
  const auto interval = number_at<nanoseconds>(jsz, "/config/sync_interval");
  if (mode == "group_commit") {
    into.is_durable = true;
  } else if (mode == "always" || flag_at(jsz, "/config/sync_always")) {
    into.is_durable = true;
    into.sync_interval = "always";
  } else if (interval > 0 && (mode.empty() || mode == "interval")) {
    into.is_durable = false;
    into.sync_interval = std::format("{}s", seconds_of(interval));
  }
}

}  // namespace

std::optional<server_conditions> conditions_in(std::string_view varz, std::string_view jsz) {
  const boost::json::value server = json_or_null(varz);
  server_conditions found{
      .server_id = name_at(server, "/server_id"),
      .wirebird_version = excerpt_of(text_at(server, "/wirebird/version"), condition_bytes_max),
      .workers = number_at(server, "/wirebird/workers", number_at(server, "/gomaxprocs")),
      .idle = excerpt_of(text_at(server, "/wirebird/idle"), condition_bytes_max)};
  if (found.server_id.empty()) return std::nullopt;
  read_durability(json_or_null(jsz), found);
  return found;
}

const server_conditions* conditions_of(std::string_view server_id,
                                       std::span<const server_conditions> all) {
  const auto found = std::ranges::find(all, server_id, &server_conditions::server_id);
  return found != all.end() ? &*found : nullptr;
}

}  // namespace wirebird::load
