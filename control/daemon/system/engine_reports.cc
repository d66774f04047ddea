#include "control/daemon/system/engine_reports.hh"

#include "protocol/json_access.hh"

#include <utility>

#include <boost/json/serialize.hpp>

namespace wirebird::control {

engine_reports::event_kind engine_reports::on_event(std::string_view json, std::uint64_t restarts,
                                                    clock::time_point now) {
  const boost::json::value event = json_or_null(json);
  const boost::json::value& statistics = json_at(event, "/statsz");
  // The event about a server's end is the bare description of the server.
  const boost::json::value& server = statistics.is_object() ? json_at(event, "/server") : event;
  const std::string id = name_at(server, "/id");
  if (id.empty()) return event_kind::malformed;
  const bool is_first = std::exchange(engine_id_, id) != id;
  server_ = boost::json::serialize(server);
  statistics_ = statistics.is_object() ? boost::json::serialize(statistics) : "";
  restarts_ = restarts;
  reported_at_ = now;
  if (statistics_.empty()) return event_kind::end;
  return is_first ? event_kind::first_statistics : event_kind::statistics;
}

engine_reports::engine_state engine_reports::state(const protocol::plane::engine_settings& engine,
                                                   clock::time_point now) const noexcept {
  if (!engine.id.empty() && engine.id != engine_id_) return engine_state::unreported;
  if (!has_reported()) return engine.restarts == 0 ? engine_state::starting : engine_state::down;
  // An engine sends its first events before the settings have its ID.
  const bool has_exited = engine.id.empty() && engine.restarts != restarts_;
  return has_exited || statistics_.empty() || now - reported_at_ > silence_max
             ? engine_state::down
             : engine_state::reported;
}

}  // namespace wirebird::control
