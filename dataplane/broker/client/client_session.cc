#include "dataplane/broker/client/client_session.hh"

#include "dataplane/broker/login/websocket_client.hh"
#include "protocol/limits.hh"

namespace wirebird::broker {

client_session::client_session(collaborators& with, stream::connection& connection,
                               std::uint64_t id, instant now) noexcept
    : publisher(with.flow, connection, subscriber_kind::client, id, now),
      with_(with),
      info_known_(with.host.info_number),
      input_(with.host.limits_before_connect),
      start_(now),
      subscriptions_(with.for_subscriptions) {
  terms_.is_websocket = connection.websocket() != nullptr;
  terms_.account = &flow_.tenants.global();
  terms_.is_local = connection.process().is_local;
}

bool client_session::greet(std::string_view info_line, instant now) {
  if (!terms_.is_mqtt && !output().append_copy(as_bytes(info_line))) return false;
  ++with_.host.open;
  ++with_.host.connected;
  listed_ = &with_.host.surplus.enrol(id());
  flow_.counts.connections.add();
  if (!terms_.is_mqtt) keepalive_.start(now);
  if (terms_.is_mqtt || with_.host.login_of(*this).required) {
    login_ = std::make_unique<client_login>(*this);
    login_->expect(now);
    if (terms_.is_websocket) connection_->websocket()->awaits_login = true;
  }
  on_output(now);
  return true;
}

void client_session::speak_mqtt(std::unique_ptr<client_dialect> dialect) noexcept {
  dialect_ = std::move(dialect);
  terms_.is_mqtt = true;
  verbose_ = pedantic_ = false;
}

void client_session::become_control() noexcept {
  // Control passes on the storage engine's responses, which may be as long as a link allows.
  static constexpr protocol::limits limits{.max_payload = protocol::route_limits.max_payload};
  input_.set_limits(limits);
  terms_.is_control = true;
  terms_.account = &flow_.tenants.system();
  terms_.headers = true;
  terms_.echo = false;
  verbose_ = false;
  pedantic_ = false;
}

client_identity client_session::identity() const noexcept {
  client_identity made{id(), remote(), {}, {}, {}, link_class::none, terms_.is_websocket};
  made.is_mqtt = terms_.is_mqtt;
  if (connect_ != nullptr) {
    made.name = connect_->name;
    made.lang = connect_->lang;
    made.version = connect_->version;
  }
  if (terms_.is_websocket && has_connection())
    if (const auto& claimed = connection_->websocket()->forwarded_for)
      made.forwarded_for = &*claimed;
  return made;
}

session_summary client_session::summary() const noexcept {
  const client_identity self = identity();
  const auth::user* const user = login_ == nullptr ? nullptr : login_->user();
  // A further CONNECT may have brought a token that has not been accepted, such as a bearer token.
  const bool knows_jwt = user != nullptr && connect_ != nullptr && !login_->is_pending();
  return {id(),
          remote(),
          start_,
          last_activity(),
          keepalive_.round_trip(),
          pending_bytes(),
          traffic_,
          subscriptions_.size(),
          self.name,
          self.lang,
          self.version,
          claimed_name(login_.get(), connect_.get()),
          is_member_ || terms_.is_control ? account().name : std::string_view(),
          connection_->tls(),
          terms_.is_websocket,
          takes_info(),
          account().id,
          link_class::none,
          describe_flow(),
          user == nullptr ? nullptr : user->token.get(),
          knows_jwt ? std::string_view(connect_->jwt) : std::string_view(),
          {},
          login_ == nullptr ? std::string_view() : login_->proxy_key(),
          connection_->process(),
          terms_.is_mqtt,
          is_announced_,
          user == nullptr ? 0 : user->max_connections};
}

void client_session::tell_info(instant now) {
  if (!is_open() || !takes_info() || info_known_ == with_.host.info_number) return;
  info_known_ = with_.host.info_number;
  flow_.counts.infos_sent.add();
  reply(with_.host.info_line(*this), now);
}

void client_session::ask_to_leave(instant now) {
  if (!is_open() || !takes_info()) return;
  flow_.counts.infos_sent.add();
  is_asked_to_leave_ = true;
  reply(with_.host.info_line(*this, info_purpose::leave), now);
}

void client_session::refuse_for_memory(instant now) {
  flow_.counts.connections_no_memory.add();
  close_with("-ERR 'maximum connections exceeded'\r\n",
             "maximum connections exceeded: no memory for more",
             close_reason::maximum_connections_exceeded, now);
}

void client_session::refuse_for_server(instant now) {
  flow_.counts.connections_exceeded.add();
  close_with("-ERR 'maximum connections exceeded'\r\n", "maximum connections exceeded",
             close_reason::maximum_connections_exceeded, now);
}

void client_session::close_if_server_is_overfull(instant now) {
  if (!is_open() || !with_.ids.close_one_above(flow_.rules.max_connections)) return;
  is_counted_out_ = true;
  refuse_for_server(now);
}

void client_session::retire(subscription& leaving) {
  if (pending_unsubscribe_ == &leaving) pending_unsubscribe_ = nullptr;
  if (login_ != nullptr) login_->restart_review();
  subscriptions_.remove(leaving);
}

/// Other workers get the last messages and the end of the subscriptions before the client sees its
/// end. So a client that has seen its end gets nothing more from them.
void client_session::on_closing(close_reason reason, instant now) {
  if (dialect_ != nullptr) flow_.batch.guard.call(&*dialect_)->on_closing(reason, now);
  update_policy_statistics();
  end_flow_rules(now);
  if (!terms_.is_control) {
    rank_traffic();
    if (with_.host.closed != nullptr)
      flow_.batch.guard.call(with_.host.closed)->on_closed(summary(), reason, now);
    --with_.host.open;
    release_connection_slots();
    leave_account();
    flow_.events.on_client_closed(identity(), reason);
    if (is_connected_ || is_refused_login(reason))
      flow_.events.on_account_client(summary(), &reason, now);
  }
  if (terms_.is_websocket) tell_close_reason(*connection_->websocket(), reason);
  stop();
  if (login_ != nullptr) login_->cancel();
  schedule_clean_up();
  subscriptions_.remove_some();
  if (!with_.peers.alone()) with_.peers.publish();
}

void client_session::on_progress(instant now) {
  publisher::on_progress(now);
  if (dialect_ != nullptr) dialect_->on_output_taken();
}

void client_session::on_ended(stream::end_reason reason, instant now) {
  if (is_open()) on_closing(close_reason_of(reason), now);
  forget_connection();
  if (!terms_.is_control) --with_.host.connected;
  with_.fanouts.forget(*this);
  schedule_clean_up();
}

void client_session::withdraw() {
  // Short jobs hold little memory, so many more of them may stay outside the connection limits.
  constexpr std::size_t short_job_bytes_max = 16 * 1024;
  constexpr std::size_t uncounted_short_jobs_max = 2048;
  const bool is_short = connection_->pending().bytes <= short_job_bytes_max;
  if (!terms_.is_control &&
      flow().input_drains <= (is_short ? uncounted_short_jobs_max : uncounted_clients_max))
    release_connection_slots();
  if (!is_withdrawn()) return;
  pending_unsubscribe_ = nullptr;
  schedule_clean_up();
}

void client_session::upkeep(instant now) {
  if (is_paused_for(pause_reason::turn)) resume(pause_reason::turn, now);
  if (is_open() && !is_withdrawn()) return;
  if (!is_open()) {
    input_.release(*this);
    release_replies();
  }
  subscriptions_.remove_some();
  if (subscriptions_.size() > 0) return flow_.tasks.defer(upkeep_, stream::work_class::transition);
  if (!has_connection()) with_.host.destroy(*this);
}

void client_session::on_barrier_passed(barrier_wait passed, instant now) {
  if (passed == barrier_wait::pong) pong(now);
  if (passed == barrier_wait::unsubscribe) finish_unsubscribe(now);
}

}  // namespace wirebird::broker
