#include "dataplane/broker/route/route_session.hh"

#include "dataplane/broker/limits.hh"
#include "dataplane/broker/route/routes.hh"
#include "dataplane/broker/subjects/reply_targets.hh"

#include <utility>

namespace wirebird::broker {

route_session::route_session(routes& all, broker_state& shared, links& all_links,
                             stream::connection& connection, std::uint64_t id, std::uint64_t dial,
                             instant now, link_class of)
    : link_session(all_links, shared, connection, of, id, now),
      routes_(all),
      dial_(dial),
      start_(now) {
  const std::chrono::seconds longest = shared.rules.route.user_timeout;
  if (longest != duration::zero() && of == link_class::route) connection.set_user_timeout(longest);
  if (of == link_class::route) compression_.configure(shared.rules.route.compression, connection);
}

std::string route_session::own_info_line() const {
  const std::string& line = routes_.info_line();
  const std::size_t end = line.rfind('}');
  if (compression_.offer().empty() || end == std::string::npos) return line;
  return line.substr(0, end)
      .append(R"(,"compression":")")
      .append(compression_.offer())
      .append("\"")
      .append(line, end);
}

void route_session::finish_greeting(instant now) {
  if (!std::exchange(is_greeting_delayed_, false)) return;
  if (compression_.is_undecided())
    static_cast<void>(compression_.agree(protocol::compression_mode::not_supported));
  if (dial_ != 0) write(own_info_line());
  keepalive_.measure_soon(state_, first_route_ping_max, state_.choices, now);
}

bool route_session::greet(std::string_view lines, instant now) {
  // A peer expects compression right behind the INFO that agrees on it. So the dialling end sends
  // its INFO second, and neither end sends a PING until then.
  is_greeting_delayed_ = compression_.is_undecided();
  std::string text(lines.substr(0, lines.size() - routes_.info_line().size()));
  if (dial_ == 0 || !is_greeting_delayed_) text += own_info_line();
  if (!output().append_copy(as_bytes(text))) return false;
  if (!is_greeting_delayed_)
    keepalive_.measure_soon(state_, first_route_ping_max, state_.choices, now);
  state_.timers.arm(greeting_timer_, now + (expects_connect() ? state_.rules.route.login_timeout
                                                              : route_greeting_time_max));
  on_output(now);
  return true;
}

client_identity route_session::identity() const noexcept {
  return {id(), remote(), peer_name_, {}, {}, terms_.link};
}

route_identity route_session::name() const noexcept {
  return {id(), dial_, remote(), routes_.kind()};
}

route_summary route_session::summary() const noexcept {
  return {name(),
          is_registered(),
          peer_id_,
          peer_name_,
          start_,
          last_activity(),
          keepalive_.round_trip(),
          output().size(),
          traffic_,
          wanted(),
          compression_.mode()};
}

void route_session::register_peer(const route_peer& peer, instant now) {
  if (!register_link()) return close_for({}, "Maximum Connections Exceeded", now);
  if (const gateway_rules& own = state_.rules.gateway; own.is_on() && !peer.terms.empty())
    lead_to(reply_target(protocol::cluster_hash_of(own.reply_prefix), peer.terms));
  admit(peer, now);
}

void route_session::admit(const route_peer& peer, instant now) {
  peer_id_ = peer.id;
  peer_name_ = peer.name;
  terms_.headers = peer.has_headers && state_.rules.headers;
  terms_.echo = peer.takes_back_messages;
  resume(pause_reason::verdict, now);
}

void route_session::on_closed(std::string_view reason) {
  greeting_timer_.disarm();
  routes_.on_closed(*this, reason);
}

void route_session::on_ended(stream::end_reason reason, instant now) {
  end_connection(reason, now);
  routes_.on_ended();
}

void route_session::on_greeting_timeout(instant now) {
  if (expects_connect()) {
    close_for("Authentication Timeout", "Authentication Timeout", now);
  } else if (!has_sent_info_) {
    if (now < start_ + route_greeting_time_max)
      state_.timers.arm(greeting_timer_, start_ + route_greeting_time_max);
    else
      close_for({}, "Stale Connection", now);
  }
}

}  // namespace wirebird::broker
