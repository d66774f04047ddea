#include "dataplane/broker/route/data_dispatch.hh"

#include "dataplane/broker/route/route_session.hh"
#include "dataplane/broker/route/routes.hh"

#include <algorithm>
#include <utility>

namespace wirebird::broker {
namespace {

/// If no further connection opens in this time, the workers share those that exist.
constexpr duration next_connection_timeout = 5s;

}  // namespace

void data_dispatch::on_signal(const crossing::route_signal& signal) {
  if (signal.event == crossing::route_event::data_changed) return on_data_changed(signal);
  if (signal.event == crossing::route_event::switched) {
    --missing_answers_;
    return;
  }
  const auto found = connections_.find(signal.from);
  if (signal.event != crossing::route_event::mark_wanted || found == connections_.end()) return;
  invited_.add(crossing::worker_set(signal.late_workers));
  if (are_marks_held())
    found->second.wanted_fence = signal.fence;
  else
    write_mark(found->second, signal.fence);
}

void data_dispatch::on_data_changed(const crossing::route_signal& signal) {
  using enum crossing::data_state;
  data_connection& changed = connections_[signal.from];
  if (std::exchange(changed.report, signal).state == opening) {
    if (signal.state == ready) on_ready(changed);
    if (signal.state == closed) connections_.erase(signal.from);
  }
  const bool is_silent = std::ranges::any_of(connections_, [](const auto& each) {
    return each.second.report.state == silent || each.second.report.state == closed;
  });
  if (is_silent != with_.table.state_of(with_.route).is_data_silent)
    with_.table.set_data_silent(with_.route, is_silent);
}

void data_dispatch::on_ready(data_connection& ready) {
  ++ready_;
  since_ready_ = {};
  if (layout_.separates_directions) {
    for (unsigned worker = 0; is_dialler_ && worker < lanes_.workers(); ++worker)
      assign(worker, ready);
  } else if (layout_.connections > 1) {
    if (const unsigned own = worker_of_peer(ready.report.peer); own != with_.worker)
      assign(own, ready);
    if (ready_ + 1 >= layout_.connections) share_evenly();
  }
}

void data_dispatch::on_heartbeat(duration interval) {
  if (since_ready_ >= next_connection_timeout) return;
  since_ready_ += interval;
  if (since_ready_ >= next_connection_timeout) share_evenly();
}

void data_dispatch::share_evenly() {
  if (!layout_.shares_connections()) return;
  // Neighbours get different connections, because the workers with links or clients form ranges.
  unsigned on_route = 1;
  for (unsigned worker = 0; worker < lanes_.workers(); ++worker) {
    if (worker == with_.worker || (assigned_ & crossing::worker_set::bit(worker)) != 0) continue;
    data_connection* least_used = nullptr;
    for (auto& [id, each] : connections_)
      if (each.report.state != crossing::data_state::opening &&
          (least_used == nullptr || each.workers < least_used->workers))
        least_used = &each;
    if (least_used != nullptr && least_used->workers <= on_route)
      assign(worker, *least_used);
    else
      ++on_route;
  }
}

void data_dispatch::assign(unsigned worker, data_connection& to) {
  const std::uint64_t bit = crossing::worker_set::bit(worker);
  if ((std::exchange(assigned_, assigned_ | bit) & bit) != 0) return;
  ++to.workers;
  next_switches_[worker] = &to;
  invited_.add(worker);
}

void data_dispatch::continue_rounds(instant now) {
  for (;;) {
    if (is_in_round_) {
      if (missing_answers_ > 0 || with_.table.is_switching(with_.route)) return;
      end_round();
    }
    if (!needs_round()) return;
    // One release then shows the signal to all workers, so they switch at one point in the order.
    if (layout_.separates_directions && !next_switches_.empty() && !lanes_.can_signal_all()) return;
    begin_round(now);
  }
}

void data_dispatch::begin_round(instant now) {
  is_in_round_ = true;
  for (auto& [id, each] : connections_) each.round_fence = std::exchange(each.wanted_fence, 0);
  const auto invite = [&](unsigned worker) {
    crossing::route_signal signal{.event = crossing::route_event::switch_wanted,
                                  .route = with_.session.id()};
    if (const auto next = next_switches_.extract(worker)) {
      next.mapped()->has_new_workers = true;
      signal.peer = next.mapped()->report.peer;
    }
    with_.host.send_signal(worker, signal, now);
  };
  invited_.remove(with_.worker);
  for (const unsigned worker : std::exchange(invited_, {})) {
    ++missing_answers_;
    invite(worker);
  }
  invite(with_.worker);  // last, because its switch takes room on a lane
  lanes_.release();
}

void data_dispatch::end_round() {
  is_in_round_ = false;
  for (auto& [id, each] : connections_) {
    if (std::exchange(each.has_new_workers, false)) write_mark(each, protocol::flow_message_fence);
    write_mark(each, std::exchange(each.round_fence, 0));
    if (!needs_round()) write_mark(each, std::exchange(each.wanted_fence, 0));
  }
}

void data_dispatch::write_mark(const data_connection& of, std::uint64_t fence) {
  if (fence == 0) return;
  const protocol::flow_op mark{protocol::flow_word::mark,
                               {of.report.peer_worker, of.report.peer_connection, fence}};
  with_.session.write(protocol::flow_line(mark).text());
}

/// The next route of the peer could otherwise overtake a connection whose worker is behind.
void data_dispatch::on_route_closed(instant now) {
  if (with_.table.state_of(with_.route).is_leaving) return;
  for (const auto& [id, each] : connections_)
    if (const std::optional<std::size_t> slot = with_.session.hold_successors_of(id))
      with_.host.send_signal(worker_of_peer(each.report.peer),
                             {.event = crossing::route_event::route_closed,
                              .ending_slot = static_cast<std::uint16_t>(*slot),
                              .to = id},
                             now);
}

}  // namespace wirebird::broker
