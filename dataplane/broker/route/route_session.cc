#include "dataplane/broker/route/route_session.hh"

#include "dataplane/broker/limits.hh"
#include "dataplane/broker/route/interest_lines.hh"
#include "dataplane/broker/route/routes.hh"
#include "dataplane/broker/subjects/account.hh"
#include "protocol/route/writer.hh"
#include "protocol/writer.hh"

#include <utility>

namespace wirebird::broker {

route_session::route_session(routes& all, broker_state& shared, const protocol::limits& limits,
                             stream::connection& connection, std::uint64_t id, std::uint64_t dial,
                             instant now) noexcept
    : publisher(shared, connection, subscriber_kind::route, id, now),
      routes_(all),
      state_(shared),
      dial_(dial),
      start_(now),
      input_(limits) {
  const std::chrono::seconds longest = shared.rules.route.user_timeout;
  if (longest != duration::zero()) connection.set_user_timeout(longest);
}

bool route_session::greet(std::string_view lines, instant now) {
  if (!output().append_copy(as_bytes(lines))) return false;
  keepalive_.measure_soon(state_, first_route_ping_max, state_.choices, now);
  state_.timers.arm(greeting_timer_, now + (expects_connect() ? state_.rules.route.login_timeout
                                                              : route_greeting_time_max));
  on_output(now);
  return true;
}

client_identity route_session::identity() const noexcept {
  return {id(), remote(), peer_name_, {}, {}, true};
}

route_summary route_session::summary() const noexcept {
  return {name(),           is_registered(),         peer_id_,        peer_name_, start_,
          last_activity_,   keepalive_.round_trip(), output().size(), traffic_,   wanted_,
          wanted_of_system_};
}

void route_session::register_peer(unsigned number, const route_peer& peer, instant now) {
  number_ = number;
  peer_id_ = peer.id;
  peer_name_ = peer.name;
  terms_.headers = peer.has_headers && state_.rules.headers;
  terms_.echo = peer.takes_back_messages;
  to_send_.emplace();
  std::string lines;
  if (!state_.rules.accounts.system.empty())
    append_interest_line(lines, state_.rules,
                         {table_subject(state_.service_replies + ">", true), {}, 1});
  write(lines);
  resume(pause_reason::verdict, now);
}

void route_session::write(std::string_view lines) noexcept {
  if (!is_open() || has_lost_line_ || lines.empty()) return;
  // A peer that never reads gets no more of the memory than a client.
  if (state_.memory_use.output_is_full()) state_.replies_lack_room = true;
  if (output().append_copy(as_bytes(lines)))
    state_.flushes.add(*this);
  else
    has_lost_line_ = true;
}

void route_session::send_interest() {
  std::string lines;
  const auto append = [&](const subject_entry& entry) {
    if (subject_table::count_clients(entry) > 0)
      append_interest_line(lines, state_.rules, {entry.text(), {}, 1});
  };
  const auto append_group = [&](const queue_group& group) {
    if (const std::uint32_t members = subject_table::count_clients(group); members > 0)
      append_interest_line(lines, state_.rules, {group.subject->text(), group.text(), members});
  };
  const bool is_last =
      state_.interest.table().visit_some(*to_send_, interest_slots_per_turn, append, append_group);
  write(lines);
  if (!is_last) return;
  // Requests follow the interest in their replies.
  to_send_.reset();
  state_.routes[*number_] = this;
}

bool route_session::has_work() const noexcept {
  if (!is_open()) return number_.has_value() && !is_forgotten_;
  return is_paused_for(pause_reason::turn) || may_send_interest();
}

void route_session::run(instant now) {
  if (is_paused_for(pause_reason::turn)) resume(pause_reason::turn, now);
  if (may_send_interest()) {
    send_interest();
    on_output(now);
  }
  if (has_lost_line_ && is_open()) close_for({}, "Out of Memory", now);
}

void route_session::close_for(std::string_view error_text, std::string_view reason, instant now) {
  if (!is_open()) return;
  reason_ = reason;
  if (!error_text.empty()) reply(protocol::err_line(error_text), now);
  close(close_reason::client_closed, now);
}

void route_session::on_closing(close_reason reason, instant) {
  stop();
  greeting_timer_.disarm();
  if (number_) state_.routes[*number_] = nullptr;
  routes_.on_closed(*this, reason_.empty() ? to_string(reason) : reason_);
}

void route_session::on_ended(stream::end_reason reason, instant now) {
  if (is_open()) on_closing(close_reason_of(reason), now);
  forget_connection();
  routes_.on_ended();
  state_.fanouts.forget(*this);
}

bool route_session::clean_up(std::uint32_t slots) {
  input_.release(*this);
  release_replies();
  if (number_ && !is_forgotten_ && !state_.peers.is_backed_up())
    is_forgotten_ =
        leaves_.forget_some(slots) && state_.interest.forget_some(*number_, to_forget_, slots);
  return (!number_ || is_forgotten_) && !has_connection();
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
