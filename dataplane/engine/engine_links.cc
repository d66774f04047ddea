#include "dataplane/engine/engine_links.hh"

#include "dataplane/engine/commit/output_hold.hh"
#include "dataplane/engine/engine_api.hh"
#include "dataplane/engine/engine_session.hh"
#include "dataplane/engine/server_table.hh"

#include <algorithm>
#include <utility>

namespace wirebird::engine {

engine_links::engine_links(broker::engine_port& own, timer_wheel& wheel) noexcept
    : port(own), timers(wheel) {}

engine_links::~engine_links() = default;

stream::acceptor& engine_links::admit_by(engine_gate& gate) noexcept {
  gate_ = &gate;
  port.hold_clients_while(gate.is_starting);
  return *this;
}

output_hold* engine_links::hold() {
  if (!gate_->has_group_commit) return nullptr;
  if (hold_ == nullptr) hold_ = std::make_unique<output_hold>(port, commits_);
  return hold_.get();
}

void engine_links::attach_keeper(stream::connection& keeper, instant now) {
  if (hold_ == nullptr) hold_ = std::make_unique<output_hold>(port, commits_);
  hold_->attach(keeper, now);
}

stream::handler* engine_links::on_accepted(stream::connection& connection, instant now) {
  if (api_ == nullptr) api_ = std::make_unique<engine_api>(port, timers, *gate_);
  if (servers_ == nullptr) servers_ = std::make_unique<server_table>(*gate_);
  api_->post_through(hold());
  auto leaf = std::make_unique<engine_session>(*this, connection, now);
  stream::handler* const handler = leaf->greet(connection.local(), now);
  if (handler != nullptr) sessions_.push_back(std::move(leaf));
  return handler;
}

void engine_links::on_snapshot(instant now) {
  if (gate_ != nullptr) single_replicas_ = gate_->single_replicas;
  commits_.is_on = gate_ != nullptr && gate_->has_group_commit ? 1 : 0;
  for (const auto& each : sessions_) each->complete_route(now);
  const std::uint32_t reloads = gate_ == nullptr ? 0 : gate_->reloads.load();
  if (std::exchange(reloads_, reloads) != reloads)
    for (const auto& each : sessions_) each->follow_reload(now);
}

void engine_links::serve_sessions(instant now) {
  if (hold_ != nullptr) hold_->poll(now);
  // The engine dials again, and sends its interest anew.
  if (sessions_.front()->is_outdated())
    for (const auto& each : sessions_)
      if (each->is_outdated()) each->link().disconnect("Disk Space", now);
}

void engine_links::destroy(engine_session& gone) {
  std::erase_if(sessions_, [&gone](const auto& each) { return each.get() == &gone; });
}

void engine_links::request_confirmation(instant now) {
  if (api_ != nullptr) api_->release_requests();
  for (const auto& each : sessions_) each->request_confirmation(now);
}

bool engine_links::awaits_confirmation() const noexcept {
  return commits_.held_bytes > 0 ||
         std::ranges::any_of(sessions_, &engine_session::awaits_confirmation);
}

}  // namespace wirebird::engine
