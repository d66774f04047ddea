#include "tests/simulator/fuzzer/close_causes.hh"

#include "tests/simulator/clients/mqtt_client.hh"

#include <string>

namespace wirebird::simulator::fuzzer {

bool close_causes::explains(const client& closed, std::string_view reason,
                            bool may_fill_arena) const {
  using enum feature;
  const bool has_limits = setup_.has(small_limits) || setup_.has(small_memory);
  const auto* const device = dynamic_cast<const mqtt_client*>(&closed);
  if (reason.starts_with("Slow Consumer"))
    return closed.has_stopped_reading || has_limits || may_fill_arena;
  if (reason == "Stale Connection") return closed.has_stopped_reading || silent_.contains(&closed);
  if (reason.starts_with("Maximum") && has_limits) return true;
  if (reason == "Kicked") return setup_.has(monitoring) && setup_.has(departures);
  if (reason == "Server Shutdown") return closed.home.is_leaving();
  if (reason == "Duplicate Client ID") return device != nullptr && !device->login.client_id.empty();
  if (reason == "Storage Failure")
    return device != nullptr && (has_limits || setup_.has(faults) || setup_.has(stops));
  return misbehaving_.contains(&closed);
}

void close_causes::verify(std::span<client* const> clients, std::size_t sent_bytes) const {
  const bool may_fill_arena =
      sent_bytes * world_.record.subscriptions.size() > setup_.nodes.front().arena_bytes / 2;
  for (const client* const each : clients) {
    const std::string_view reason = each->close_reason();
    // A node that crashes, or that refuses a connection at once, records no reason.
    if (each->was_closed() && !reason.empty() && !explains(*each, reason, may_fill_arena))
      world_.checks.fail("explained close",
                         describe(*each) + " was closed: " + std::string(reason));
  }
}

}  // namespace wirebird::simulator::fuzzer
