#include "dataplane/broker/client/advisory.hh"

#include "dataplane/broker/bridge/reply_mappings.hh"
#include "protocol/rfc3339.hh"
#include "protocol/server_description.hh"

#include <chrono>
#include <string>
#include <utility>

namespace wirebird::broker {

void slow_consumer_advisories::post(
    const session_summary& about, std::string_view token, std::string_view type, instant now,
    const std::function<void(protocol::json_object_writer&)>& add_details) const {
  const std::string account(about.account);
  const bool fits_a_subject =
      !account.empty() && account.find_first_of(" \t\r\n") == std::string::npos;
  if (!tenants.has_system() || is_shut_down || !fits_a_subject) return;
  constexpr std::size_t half_of_id = 11;
  const duration offset = rules.wall_clock_offset;
  std::string client;
  append_json(client, {about, names, offset, true});
  const std::string time = protocol::rfc3339_time(now.time_since_epoch() + offset);
  protocol::json_object_writer event;
  event.add("type", type);
  const std::string first_half = token_of(choices.next(), half_of_id);
  event.add("id", first_half + token_of(choices.next(), half_of_id));
  event.add("timestamp", time);
  event.add_json("server", protocol::server_object(description_of(*identity), time));
  event.add_json("client", client);
  add_details(event);
  own.post(tenants.system(), "$SYS.ACCOUNT." + account + ".SLOW_CONSUMER." + std::string(token),
           std::move(event).finish());
}

void slow_consumer_advisories::post_stall(const session_summary& about,
                                          const publisher_stall& stall, instant now) const {
  post(about, "STALLING", "io.wirebird.advisory.v1.publishers_stalled", now,
       [&](protocol::json_object_writer& event) {
         event.add("stalled_ms",
                   static_cast<std::uint64_t>(stall.length / std::chrono::milliseconds(1)));
         event.add("pending_bytes", about.pending_bytes);
         event.add("limit_reached", stall.is_at_limit);
       });
}

}  // namespace wirebird::broker
