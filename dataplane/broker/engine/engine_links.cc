#include "dataplane/broker/engine/engine_links.hh"

#include "dataplane/broker/engine/engine_api.hh"
#include "dataplane/broker/engine/engine_session.hh"
#include "dataplane/broker/engine/server_table.hh"

#include <algorithm>
#include <utility>

namespace wirebird::broker {

engine_links::engine_links(collaborators with) noexcept : with_(std::move(with)) {}

engine_links::~engine_links() = default;

stream::handler* engine_links::on_accepted(stream::connection& connection, instant now) {
  if (with_.is_shut_down) return nullptr;
  if (api_ == nullptr) api_ = with_.make_api(*gate_);
  if (servers_ == nullptr) servers_ = std::make_unique<server_table>(*gate_);
  auto made = with_.make_session(*this, *gate_, connection, now);
  if (!made->greet(connection.local(), now)) return nullptr;
  return sessions_.emplace_back(std::move(made)).get();
}

void engine_links::hold_if_starting(publisher& client) {
  if (gate_ == nullptr || !gate_->is_starting.load()) return;
  client.wait_for_engine();
  held_clients_.push_back(client.id());
}

void engine_links::on_snapshot(instant now) {
  if (gate_ == nullptr) return;
  if (const std::uint32_t reloads = gate_->reloads.load();
      std::exchange(reloads_, reloads) != reloads)
    for (const auto& each : sessions_) each->follow_reload(now);
  if (gate_->is_starting.load()) return;
  for (const std::uint64_t id : std::exchange(held_clients_, {}))
    if (publisher* const client = with_.by_id.find(id)) client->on_engine_ready(now);
}

void engine_links::poll(instant now) {
  // The engine dials again, and sends its interest anew.
  if (!sessions_.empty() && sessions_.front()->is_outdated())
    for (const auto& each : sessions_)
      if (each->is_outdated()) each->close_for({}, "Disk Space", now);
}

void engine_links::destroy(engine_session& gone) {
  std::erase_if(sessions_, [&gone](const auto& each) { return each.get() == &gone; });
}

void engine_links::request_confirmation(instant now) {
  for (const auto& each : sessions_) each->request_confirmation(now);
}

bool engine_links::awaits_confirmation() const noexcept {
  return std::ranges::any_of(sessions_, &engine_session::awaits_confirmation);
}

void engine_links::shutdown(instant now) {
  for (const auto& each : sessions_) each->close(close_reason::server_shutdown, now);
}

}  // namespace wirebird::broker
