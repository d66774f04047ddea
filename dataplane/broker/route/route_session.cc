#include "dataplane/broker/route/route_session.hh"

#include "dataplane/broker/limits.hh"
#include "dataplane/broker/route/data_flow.hh"
#include "dataplane/broker/route/route_flow.hh"
#include "dataplane/broker/route/routes.hh"
#include "dataplane/broker/subjects/reply_targets.hh"
#include "protocol/route/wirebird_peer.hh"

#include <utility>

namespace wirebird::broker {

namespace {

/// A data connection waits for INFO before it sends CONNECT. nats-server sends CONNECT at once, and
/// this time leaves room for one retransmission.
constexpr duration withheld_greeting_time_max = std::chrono::milliseconds(500);

}  // namespace

route_session* find_route(const connection_index& all, std::uint64_t id) noexcept {
  publisher* const found = all.find(id);
  if (found == nullptr || !found->is_open() ||
      !contains(classes(link_class::route, link_class::gateway), found->terms().link))
    return nullptr;
  return static_cast<route_session*>(found);
}

route_session::route_session(routes& all, const collaborators& shared, links& all_links,
                             stream::connection& connection, std::uint64_t id, std::uint64_t dial,
                             instant now, link_class of)
    : link_session(all_links, shared, connection, of, id, now),
      routes_(all),
      dial_(dial),
      start_(now) {
  const std::chrono::seconds longest = flow_.rules.route.user_timeout;
  if (longest != duration::zero() && of == link_class::route) connection.set_user_timeout(longest);
  if (of == link_class::route) compression_.configure(flow_.rules.route.compression, connection);
  if (flow_.rules.route.connections_max == 0) return;
  const auto workers = static_cast<unsigned>(with_.peers.workers());
  own_offer_ = {.connection = id,
                .worker = flow_.worker,
                .workers = workers,
                .connections_max = flow_.rules.route.connections_max,
                .separates_directions = flow_.rules.route.separates_directions(workers)};
}

std::string route_session::own_info_line() const {
  const std::string& line = routes_.info_line();
  const std::size_t end = line.rfind('}');
  if (end == std::string::npos) return line;
  std::string own = line.substr(0, end);
  if (!compression_.offer().empty())
    own.append(R"(,"compression":")").append(compression_.offer()).append("\"");
  if (!own_offer_.empty()) {
    own.append(R"(,"wirebird_flow":)").append(to_json(own_offer_));
    return protocol::with_wirebird_keys(own.append(line, end));
  }
  return own.append(line, end);
}

void route_session::finish_greeting(instant now) {
  if (!std::exchange(is_greeting_delayed_, false)) return;
  if (compression_.is_undecided())
    static_cast<void>(compression_.agree(protocol::compression_mode::not_supported));
  if (dial_ != 0) write(own_info_line());
  keepalive_.measure_soon(first_route_ping_max, with_.choices, now);
}

bool route_session::greet(std::string_view lines, instant now) {
  // A peer expects compression right behind the INFO that agrees on it. So the dialling end sends
  // its INFO second, and neither end sends a PING until then.
  is_greeting_delayed_ = compression_.is_undecided();
  is_greeting_withheld_ = expects_connect() && routes_.sink->withholds_greetings(now);
  if (is_greeting_withheld_) {
    flow_.timers.arm(greeting_timer_, now + withheld_greeting_time_max);
    return true;
  }
  std::string text(lines.substr(0, lines.size() - routes_.info_line().size()));
  if (dial_ == 0 || !is_greeting_delayed_) text += own_info_line();
  if (!expected_server_.empty())
    held_greeting_ = std::move(text);
  else if (!output().append_copy(as_bytes(text)))
    return false;
  else if (!is_greeting_delayed_)
    keepalive_.measure_soon(first_route_ping_max, with_.choices, now);
  flow_.timers.arm(greeting_timer_, now + (expects_connect() ? flow_.rules.route.login_timeout
                                                             : route_greeting_time_max));
  on_output(now);
  return true;
}

void route_session::send_withheld_greeting(instant now) {
  if (!std::exchange(is_greeting_withheld_, false)) return;
  if (!has_sent_connect_) flow_.timers.arm(greeting_timer_, now + flow_.rules.route.login_timeout);
  if (!is_greeting_delayed_) keepalive_.measure_soon(first_route_ping_max, with_.choices, now);
  write(own_info_line());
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
          has_connection() ? output().size() : 0,
          traffic_,
          wanted(),
          compression_.mode(),
          extension_ == nullptr ? protocol::plane::route_flow_record{} : extension_->summary()};
}

void route_session::register_peer(const route_peer& peer, instant now) {
  if (peer.data_of != 0) return register_data_connection(peer, now);
  if (!register_link({.server_id = peer.id}))
    return close_for({}, "Maximum Connections Exceeded", now);
  if (const std::optional<unsigned> number = route_number(); number && !peer_offer_.empty()) {
    output_form_.requests = &with_.routes.requests_on(*number);
    extension_ = std::make_unique<route_flow>(
        connection_flow::collaborators{*this, routes_, with_.routes, flow_.worker, *number},
        with_.peers, protocol::layout_of(own_offer_, peer_offer_), dial_ != 0);
    pacing_ = extension_.get();
  }
  if (const gateway_rules& own = flow_.rules.gateway; own.is_on() && !peer.terms.empty())
    lead_to(reply_target(protocol::cluster_hash_of(own.reply_prefix), peer.terms));
  admit(peer, now);
}

void route_session::register_data_connection(const route_peer& peer, instant now) {
  const std::optional<unsigned> number = with_.routes.find(peer.data_of);
  if (!number || peer_offer_.empty() || !register_link({.announces = false, .is_data = true}))
    return close_for({}, {}, now);
  is_data_ = true;
  output_form_.requests = &with_.routes.requests_on(*number);
  keepalive_.disarm();  // a PONG could wait behind a fence, so heartbeats replace the PINGs
  extension_ = std::make_unique<data_flow>(
      connection_flow::collaborators{*this, routes_, with_.routes, flow_.worker, *number},
      interest_of_peer().own()->number, peer_offer_, now);
  pacing_ = extension_.get();
  extension_->start(now);
  admit(peer, now);
}

void route_session::on_interest_sent(instant now) {
  if (extension_ != nullptr) extension_->start(now);
}

void route_session::admit(const route_peer& peer, instant now) {
  peer_id_ = peer.id;
  peer_name_ = peer.name;
  terms_.headers = peer.has_headers && flow_.rules.headers;
  terms_.echo = peer.takes_back_messages;
  // An outbound gateway connection brings no messages.
  if (terms_.link == link_class::route || dial_ == 0) identify_peer("server " + peer_id_, now);
  // A predecessor that has ended meanwhile may have left messages on the lanes.
  set_admitted_bytes(0);
  resume(pause_reason::verdict, now);
}

void route_session::on_closed(std::string_view reason) {
  greeting_timer_.disarm();
  if (extension_ != nullptr) extension_->on_closed(why_closed(), closed_at());
  routes_.sink->on_route_closed(name(), reason);
}

void route_session::on_confirmed() const noexcept {
  if (is_open()) routes_.sink->on_route_confirmed(name());
}

void route_session::on_greeting_timeout(instant now) {
  if (is_greeting_withheld_ && !has_sent_connect_) {
    send_withheld_greeting(now);
  } else if (expects_connect()) {
    close_for("Authentication Timeout", "Authentication Timeout", now);
  } else if (!has_sent_info_) {
    if (now < start_ + route_greeting_time_max)
      flow_.timers.arm(greeting_timer_, start_ + route_greeting_time_max);
    else
      close_for({}, "Stale Connection", now);
  }
}

}  // namespace wirebird::broker
