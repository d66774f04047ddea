#include "control/daemon/cluster/link_table.hh"

#include <algorithm>
#include <variant>

namespace wirebird::control {

namespace plane = protocol::plane;

void link_table::for_each_decider(const std::function<void(link_decider&)>& action) const {
  for (const auto& each : deciders_)
    if (each != nullptr) action(*each);
}

void link_table::start(const std::string& settings, instant now) {
  configure(settings, now);
  to_.send(plane::encode(plane::follow_routes{.knows_kinds = true}));
}

void link_table::configure(const std::string& settings, instant now) {
  now_ = now;
  have_routes_changed_ = true;
  for_each_decider([&](link_decider& each) { each.configure(settings, now); });
}

void link_table::on_message(const plane::from_wirebird& message, instant now) {
  now_ = now;
  std::visit(plane::overloaded{
                 [&](const plane::route_opened& one) { on_opened(one); },
                 [&](const plane::route_connect& one) { on_connect(one); },
                 [&](const plane::route_info& one) { on_info(one); },
                 [&](const plane::route_closed& one) {
                   on_dial_failed(one.dial, one.reason);  // if wirebird had no room for the link
                   on_closed(one.route, one.reason);
                 },
                 [&](const plane::dial_failed& one) { on_dial_failed(one.dial, one.reason); },
                 [&](const plane::route_state_begin&) {
                   for (auto& [id, one] : links_) one.is_named = false;
                 },
                 [&](const plane::route_state_end&) { on_state_end(); },
                 [&](const plane::leaving&) { for_each_decider(&link_decider::on_leaving); },
                 [](const auto&) {},
             },
             message);
}

void link_table::on_opened(const plane::route_opened& event) {
  link_decider* const decider = deciders_[index_of(event.kind)].get();
  if (decider == nullptr) return;
  attempts_.erase(event.dial);
  const auto [found, is_new] = links_.try_emplace(
      event.route, entry{.decider = decider, .is_registered = event.is_registered});
  entry& one = found->second;
  if (is_new) {
    decider->on_opened({.id = event.route,
                        .dial = event.dial,
                        .address = {std::string(event.address), event.port},
                        .remote = std::string(event.remote),
                        .is_configured = event.configured_route != 0,
                        .is_registered = event.is_registered},
                       now_);
    return;
  }
  one.is_named = true;
  one.skips_info = one.has_info;
  if (one.is_closing || (!one.decision.empty() && !event.is_registered)) to_.send(one.decision);
}

void link_table::on_connect(const plane::route_connect& event) {
  const auto found = links_.find(event.route);
  if (found == links_.end() || std::exchange(found->second.has_connect, true)) return;
  found->second.decider->on_connect(event.route, event.connect, now_);
}

void link_table::on_info(const plane::route_info& event) {
  const auto found = links_.find(event.route);
  if (found == links_.end() || std::exchange(found->second.skips_info, false)) return;
  entry& one = found->second;
  one.has_info = true;
  one.decider->on_info(event.route, event.info, now_);
  if (one.decider != of_routes()) return;
  have_routes_changed_ = true;
  if (one.is_registered && !one.is_closing)
    for_each_decider(
        [&](link_decider& each) { each.on_route_info(event.route, event.info, now_); });
}

void link_table::on_closed(std::uint64_t id, std::string_view reason) {
  const auto gone = links_.extract(id);
  if (!gone) return;
  have_routes_changed_ = have_routes_changed_ || gone.mapped().decider == of_routes();
  gone.mapped().decider->on_closed(id, reason, now_);
}

void link_table::on_dial_failed(std::uint64_t number, std::string_view reason) {
  if (const auto failed = attempts_.extract(number))
    failed.mapped().decider->on_dial_failed(number, reason, now_);
}

void link_table::on_state_end() {
  std::vector<std::uint64_t> gone;
  for (const auto& [id, one] : links_)
    if (!one.is_named) gone.push_back(id);
  for (const std::uint64_t id : gone) on_closed(id, "Client Closed");
  have_routes_changed_ = true;
  for_each_decider([&](link_decider& each) { each.on_state_end(now_); });
}

void link_table::on_resolved(const std::string& host, const std::vector<std::string>& addresses,
                             instant now) {
  now_ = now;
  for_each_decider([&](link_decider& each) { each.on_resolved(host, addresses, now); });
}

void link_table::on_time(instant now) {
  now_ = now;
  std::vector<std::uint64_t> late;
  for (const auto& [number, one] : attempts_)
    if (now - one.since >= attempt_max) late.push_back(number);
  for (const std::uint64_t number : late) on_dial_failed(number, "no result");
  for_each_decider([&](link_decider& each) { each.on_time(now); });
  if (!std::exchange(have_routes_changed_, false) || of_routes() == nullptr) return;
  cluster_view routes;
  of_routes()->show(routes);
  for_each_decider([&](link_decider& each) { each.on_routes(routes, now); });
}

instant link_table::next_time() const {
  instant next = instant::max();
  for_each_decider([&](link_decider& each) { next = std::min(next, each.next_time()); });
  for (const auto& [number, one] : attempts_) next = std::min(next, one.since + attempt_max);
  return next;
}

cluster_view link_table::view() const {
  cluster_view cluster;
  for_each_decider([&](link_decider& each) { each.show(cluster); });
  return cluster;
}

void link_table::set_info(protocol::link_kind kind, std::string_view json) {
  to_.send(plane::encode(plane::route_texts{json, kind}));
}

void link_table::dial(const plane::dial_route& command) {
  // A leaf connection has a result only after its whole handshake, whose steps the worker limits.
  constexpr duration leaf_handshake_max = std::chrono::seconds(55);
  const bool is_leaf = command.kind == protocol::link_kind::leaf;
  attempts_[command.dial] = {deciders_[index_of(command.kind)].get(),
                             is_leaf ? now_ + leaf_handshake_max : now_};
  to_.send(plane::encode(command));
}

void link_table::resolve(const std::string& host, bool is_configured) {
  to_.resolve(host, is_configured);
}

void link_table::register_link(const plane::register_route& command) {
  const auto found = links_.find(command.route);
  if (found == links_.end() || found->second.is_closing) return;
  found->second.is_registered = true;
  have_routes_changed_ = have_routes_changed_ || found->second.decider == of_routes();
  to_.send(found->second.decision = plane::encode(command));
}

void link_table::close_link(std::uint64_t id, std::string_view error, std::string_view reason) {
  const auto found = links_.find(id);
  if (found == links_.end()) return;
  found->second.is_closing = true;
  to_.send(found->second.decision = plane::encode(plane::close_route{id, error, reason}));
}

void link_table::send_lines(std::uint64_t id, std::string_view lines) {
  // Half a line would end the link.
  if (lines.size() <= plane::route_text_bytes_max)
    to_.send(plane::encode(plane::send_to_route{id, lines}));
}

void link_table::set_client_urls(const plane::client_urls& urls) {
  to_.send(plane::encode(urls));
}

void link_table::log(std::string_view text) {
  to_.send(plane::encode(plane::log_line{text}));
}

}  // namespace wirebird::control
