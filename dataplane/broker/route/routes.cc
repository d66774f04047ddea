#include "dataplane/broker/route/routes.hh"

#include "dataplane/broker/limits.hh"
#include "dataplane/broker/route/route_session.hh"
#include "protocol/route/info.hh"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <utility>

namespace wirebird::broker {

routes::routes(collaborators with, links& all_links, protocol::link_kind of) noexcept
    : with_(std::move(with)), links_(all_links), kind_(of) {
  if (of == protocol::link_kind::route) with_.arrivals.route_signals = this;
}

routes::~routes() = default;

stream::handler* routes::on_accepted(stream::connection& connection, instant now) {
  return add(connection, {}, now);
}

void routes::set_info(std::string_view json, instant now) {
  const bool is_first = info_line_.empty();
  info_line_ = "INFO " + std::string(json) + " \r\n";
  if (protocol::route_info self;
      kind_ == protocol::link_kind::route && protocol::read_info(json, self))
    with_.names = {self.server_name, self.cluster};
  if (!is_first) return;
  for (const auto& each : sessions_)
    if (each->is_open() && !each->greet(info_line_, now)) each->close_for({}, "Out of Memory", now);
}

void routes::expect(std::uint64_t dial, std::string_view connect_json, std::string_view remote) {
  dials_.push_back({dial, "CONNECT " + std::string(connect_json) + "\r\n",
                    std::string(kind_ == protocol::link_kind::route ? remote : "")});
}

stream::handler* routes::on_dialled(std::uint64_t dial, stream::connection& connection,
                                    instant now) {
  const auto expected = std::ranges::find(dials_, dial, &expected_dial::number);
  if (expected == dials_.end()) return nullptr;
  const expected_dial found = std::move(*expected);
  dials_.erase(expected);
  stream::handler* const made = add(connection, found, now);
  if (made == nullptr && sink_ != nullptr) sink_->on_dial_failed(dial, "no room for another route");
  return made;
}

void routes::on_dial_failed(std::uint64_t dial, std::string_view reason, instant) {
  std::erase_if(dials_, [dial](const auto& one) { return one.number == dial; });
  if (sink_ != nullptr) sink_->on_dial_failed(dial, reason);
}

stream::handler* routes::add(stream::connection& connection, const expected_dial& dialled,
                             instant now) {
  const auto counted = std::ranges::count_if(
      sessions_, [](const auto& each) { return !each->is_data_connection(); });
  if (sink_ == nullptr || with_.is_shut_down ||
      std::cmp_greater_equal(counted, route_connections_max))
    return nullptr;
  const std::uint64_t dial = dialled.number;
  const std::string lines = dialled.connect_line + info_line_;
  auto made = with_.make_session(*this, connection, dial, now);
  made->expect_server(dialled.server_id);
  if (!lines.empty() && !made->greet(lines, now)) return nullptr;
  if (!sink_->on_route_opened(made->name())) return nullptr;
  with_.by_id.insert(*made);
  ++connected_;
  sessions_.push_back(std::move(made));
  return sessions_.back().get();
}

route_session* routes::find(std::uint64_t route) const noexcept {
  publisher* const found = with_.by_id.find(route);
  const link_class own =
      kind_ == protocol::link_kind::gateway ? link_class::gateway : link_class::route;
  const bool is_own = found != nullptr && found->terms().link == own;
  return is_own && found->is_open() ? static_cast<route_session*>(found) : nullptr;
}

void routes::register_route(std::uint64_t route, const route_peer& peer, instant now) {
  route_session* const found = find(route);
  if (found != nullptr && !found->is_registered()) found->register_peer(peer, now);
}

void routes::send(std::uint64_t route, std::string_view lines, instant now) {
  route_session* const found = find(route);
  if (found == nullptr) return;
  found->send_withheld_greeting(now);
  if (!lines.empty()) found->write(lines);
}

void routes::close(std::uint64_t route, std::string_view error_text, std::string_view reason,
                   instant now) {
  route_session* const found = find(route);
  if (found == nullptr) return;
  if (reason == "Duplicate Route") return found->close_as_replaced(error_text, reason, now);
  found->close_for(error_text, reason, now);
}

void routes::follow_compression(instant now) {
  for (const auto& each : sessions_) each->follow_compression(with_.rules.route.compression, now);
}

void routes::shutdown(instant now) {
  for (const auto& each : sessions_) {
    if (each->is_open() && each->extension() != nullptr) each->extension()->leave();
    each->close(close_reason::server_shutdown, now);
  }
}

std::optional<route_summary> routes::summary(std::size_t place) const noexcept {
  if (place >= sessions_.size() || !sessions_[place]->is_reported()) return std::nullopt;
  return sessions_[place]->summary();
}

void routes::poll(instant now) {
  for (std::size_t i = sessions_.size(); i > 0; --i) {
    route_session& one = *sessions_[i - 1];
    if (one.is_open() && one.extension() != nullptr) one.extension()->run(now);
    if (one.is_finished() && !one.is_reported()) destroy(i - 1);
  }
}

void routes::destroy(std::size_t place) {
  route_session& gone = *sessions_[place];
  with_.by_id.erase(gone);
  std::swap(sessions_[place], sessions_.back());
  sessions_.pop_back();
}

bool routes::tell_info(const route_session& from, std::string_view json) noexcept {
  return sink_->on_route_info(from.name(), json);
}

bool routes::tell_connect(const route_session& from, std::string_view json) noexcept {
  return sink_->on_route_connect(from.name(), json);
}

void routes::on_closed(const route_session& closed, std::string_view reason) noexcept {
  sink_->on_route_closed(closed.name(), reason);
}

void routes::on_confirmed(const route_session& confirmed) noexcept {
  if (confirmed.is_open()) sink_->on_route_confirmed(confirmed.name());
}

void routes::send_signal(unsigned worker, const crossing::route_signal& signal, instant now) {
  if (worker == with_.peers.self())
    on_signal(signal, now);
  else
    with_.peers.send_signal(worker, signal);
}

void routes::on_signal(const crossing::route_signal& signal, instant now) {
  const route_session* const found = find(signal.to);
  if (found != nullptr && found->extension() != nullptr) found->extension()->on_signal(signal, now);
}

bool routes::take_stranger(instant now) noexcept {
  if (now < next_stranger_told_) return false;
  next_stranger_told_ = now + std::chrono::minutes(1);
  return true;
}

}  // namespace wirebird::broker
