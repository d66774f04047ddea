#include "dataplane/broker/client/advisory.hh"

#include "dataplane/broker/client/client_session.hh"
#include "protocol/rfc3339.hh"
#include "protocol/server_description.hh"

#include <string>
#include <utility>

namespace wirebird::broker {

void post_slow_consumer_advisory(
    client_state& state, const session_summary& about, std::string_view token,
    std::string_view type, instant now,
    const std::function<void(protocol::json_object_writer&)>& add_details) {
  const std::string account(about.account);
  const bool fits_a_subject =
      !account.empty() && account.find_first_of(" \t\r\n") == std::string::npos;
  if (!state.tenants.has_system() || state.is_shut_down || !fits_a_subject) return;
  constexpr std::size_t half_of_id = 11;
  const duration offset = state.rules.wall_clock_offset;
  std::string client;
  append_json(client, {about, state.names, offset, true});
  const std::string time = protocol::rfc3339_time(now.time_since_epoch() + offset);
  protocol::json_object_writer event;
  event.add("type", type);
  const std::string first_half = token_of(state.choices.next(), half_of_id);
  event.add("id", first_half + token_of(state.choices.next(), half_of_id));
  event.add("timestamp", time);
  event.add_json("server", protocol::server_object(description_of(*state.identity), time));
  event.add_json("client", client);
  add_details(event);
  state.own.post(state.tenants.system(),
                 "$SYS.ACCOUNT." + account + ".SLOW_CONSUMER." + std::string(token),
                 std::move(event).finish());
}

void post_stall_advisory(client_state& state, const session_summary& about,
                         const publisher_stall& stall, instant now) {
  post_slow_consumer_advisory(
      state, about, "STALLING", "io.wirebird.advisory.v1.publishers_stalled", now,
      [&](protocol::json_object_writer& event) {
        event.add("stalled_ms", static_cast<std::uint64_t>(stall.length / 1ms));
        event.add("pending_bytes", about.pending_bytes);
        event.add("limit_reached", stall.is_at_limit);
      });
}

}  // namespace wirebird::broker
