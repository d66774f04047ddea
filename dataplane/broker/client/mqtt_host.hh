#pragma once

#include "dataplane/broker/api/session_port.hh"
#include "dataplane/broker/bridge/import_targets.hh"
#include "dataplane/broker/client/client_session.hh"
#include "dataplane/broker/memory/memory_shares.hh"

#include <deque>

namespace wirebird::broker {

/// Implements the interfaces in api/ for the MQTT module of one worker, and owns that module.
class mqtt_host final : public worker_services, private timer, private stream::task {
 public:
  struct collaborators : message_stages {
    flow_control& flow;
    const server_names& names;
    const protocol::server_info* const& identity;
    const siphash_key& secret;
    const id_source& ids;
    const bool& is_shut_down;
    message_builder builder;
    import_targets imports;
    /// As broker::on_internal().
    std::function<stream::handler*(stream::connection&, std::string_view, instant)> connect;
  };

  mqtt_host(const worker_state& data, collaborators parts)
      : worker_services(data), with(std::move(parts)) {}

  void soon(continuation) override;
  void after(duration, continuation) override;
  void after_other_workers(continuation) override;
  bool was_stalled_at(instant at) const noexcept override {
    return with.flow.stalls.was_stalled_at(at);
  }
  bool may_take(std::size_t held, std::size_t more) const noexcept override {
    return with.flow.heap.may_take(held, more);
  }
  std::size_t output_bytes_max() const noexcept override {
    return shares_of(with.flow.memory.limit_bytes()).output;
  }
  reply_store& replies() noexcept override { return *with.flow.replies; }
  account_port& account(account_id) override;
  server_description server() const noexcept override;
  bool has_links() const noexcept override;
  std::int64_t hub_max_payload() const noexcept override { return with.ids.hub_max_payload(); }
  std::string unique_text() override;
  void log(std::string_view line) override { with.flow.events.on_notice(line); }
  std::string quote(std::string_view) const override;

  /// Gives a new client to the module.
  void adopt(client_session&);
  [[nodiscard]] std::unique_ptr<local_client> make_client(account_state&, local_client::listener&);
  void check_outside_fanout() const noexcept { with.flow.batch.guard.check_may_publish(); }
  /// returns: nothing without memory, which is counted. The result is valid until the next call.
  [[nodiscard]] std::optional<publication> publication_of(const internal_message&);
  void shutdown() noexcept { disarm(); }

  collaborators with;
  std::string batch_bodies;   ///< for reuse by session_port::publish_batch()
  std::string gated_subject;  ///< for reuse by mqtt_port::passes_gates()
  std::unique_ptr<mqtt_module> module;

 private:
  void step(instant) override;
  void on_timer(instant) override;
  void when_known(std::uint64_t change, const continuation&);

  std::map<account_id, std::unique_ptr<account_port>> accounts_;
  std::deque<continuation> soon_;
  std::multimap<instant, continuation> later_;
  std::uint64_t texts_ = 0;
};

}  // namespace wirebird::broker
