#include "dataplane/broker/route/routes.hh"

#include "dataplane/broker/limits.hh"
#include "dataplane/broker/route/route_session.hh"
#include "protocol/route/info.hh"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <utility>

namespace wirebird::broker {

routes::routes(collaborators with, protocol::link_kind of) noexcept
    : with_(std::move(with)), kind_(of) {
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
  if (made == nullptr && sink != nullptr) sink->on_dial_failed(dial, "no room for another route");
  return made;
}

void routes::on_dial_failed(std::uint64_t dial, std::string_view reason, instant) {
  std::erase_if(dials_, [dial](const auto& one) { return one.number == dial; });
  if (sink != nullptr) sink->on_dial_failed(dial, reason);
}

stream::handler* routes::add(stream::connection& connection, const expected_dial& dialled,
                             instant now) {
  const auto counted = std::ranges::count_if(
      sessions_, [](const auto& each) { return !each->is_data_connection(); });
  if (sink == nullptr || with_.is_shut_down ||
      std::cmp_greater_equal(counted, route_connections_max))
    return nullptr;
  const std::uint64_t dial = dialled.number;
  const std::string lines = dialled.connect_line + info_line_;
  auto made = with_.make_session(*this, connection, dial, now);
  made->expect_server(dialled.server_id);
  if (!lines.empty() && !made->greet(lines, now)) return nullptr;
  if (!sink->on_route_opened(made->name())) return nullptr;
  return sessions_.emplace_back(std::move(made)).get();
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

void routes::append_summaries(std::vector<route_summary>& all) const {
  for (const auto& each : sessions_)
    if (each->is_reported()) all.push_back(each->summary());
}

void routes::poll(instant now) {
  for (std::size_t i = sessions_.size(); i > 0; --i) {
    route_session& one = *sessions_[i - 1];
    if (one.is_open() && one.extension() != nullptr) one.extension()->run(now);
    if (!one.is_finished() || one.is_reported()) continue;
    std::swap(sessions_[i - 1], sessions_.back());
    sessions_.pop_back();
  }
}

void routes::send_signal(unsigned worker, const crossing::route_signal& signal, instant now) {
  if (worker == with_.peers.self())
    on_signal(signal, now);
  else
    with_.peers.send_signal(worker, signal);
}

void routes::on_signal(const crossing::route_signal& signal, instant now) {
  using crossing::route_event;
  if (signal.event == route_event::switch_wanted) {
    if (const std::optional<unsigned> route = with_.table.find(signal.route))
      with_.table.switch_to(*route, signal.peer, with_.fanouts.next_number());
  } else if (signal.event == route_event::fence_wanted) {
    with_.table.on_fence_wanted();
    if (signal.late_workers == 0) return;
    for (const auto& session : sessions_)
      if (session->is_data_connection()) session->extension()->on_signal(signal, now);
  } else {
    const route_session* const found = find_route(with_.by_id, signal.to);
    if (found != nullptr && found->extension() != nullptr)
      found->extension()->on_signal(signal, now);
    if (signal.event == route_event::route_closed) with_.ending.remove(signal.ending_slot);
  }
}

bool routes::take_stranger(instant now) noexcept {
  if (now < next_stranger_told_) return false;
  next_stranger_told_ = now + std::chrono::minutes(1);
  return true;
}

}  // namespace wirebird::broker
