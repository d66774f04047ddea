#pragma once

#include "dataplane/broker/api/engine_port.hh"
#include "dataplane/broker/bridge/own_messages.hh"
#include "dataplane/broker/connection/publisher.hh"
#include "dataplane/broker/lanes/worker_links.hh"
#include "dataplane/broker/tracing/tracer.hh"

#include <functional>
#include <utility>
#include <vector>

namespace wirebird::broker {

/// Implements engine_port.
class engine_host final : public engine_port {
 public:
  struct collaborators {
    local_accounts& tenants;
    const protocol::limits& limits;
    const connection_index& by_id;
    worker_links& peers;
    own_messages& own;
    tracer& traces;
    reply_store& replies;
    /// As open_link().
    std::function<std::unique_ptr<engine_link>(stream::connection&, bool, engine_handler&,
                                               trace_collector&, instant)>
        make_link;
  };

  explicit engine_host(collaborators with) noexcept : with_(std::move(with)) {}

  /// These two apply hold_clients_while().
  void on_new_client(publisher& client) {
    if (hold_ == nullptr || !hold_->load()) return;
    client.wait_for_engine();
    held_.push_back(client.id());
  }
  void on_snapshot(instant now) {
    if (held_.empty() || hold_->load()) return;
    for (const std::uint64_t id : std::exchange(held_, {}))
      if (publisher* const client = with_.by_id.find(id)) client->on_engine_ready(now);
  }

 private:
  friend class invariant_checks;

  std::unique_ptr<engine_link> open_link(stream::connection& peer, bool is_route,
                                         engine_handler& handler, trace_collector& traces,
                                         instant now) override {
    return with_.make_link(peer, is_route, handler, traces, now);
  }
  void hold_clients_while(const std::atomic<bool>& flag) noexcept override { hold_ = &flag; }
  void share_interest() override { with_.peers.publish(); }
  const accounts::account_table& table() const noexcept override { return with_.tenants.table(); }
  const account_summary* find_account(std::string_view name) override {
    return with_.tenants.find(name);
  }
  const account_summary& system_account() const noexcept override { return with_.tenants.system(); }
  std::uint32_t max_payload() const noexcept override { return with_.limits.max_payload; }
  reply_store& replies() noexcept override { return with_.replies; }
  void post(std::string subject, std::string payload) override {
    with_.own.post(with_.tenants.system(), std::move(subject), std::move(payload));
  }
  message_trace& resume_trace(trace_record& record, instant now) override {
    publication carrier;
    with_.traces.join(carrier, record, now);
    return *carrier.from.trace;
  }
  void settle_traces(instant now) override {
    with_.own.assert_may_publish();
    with_.traces.settle(now);
  }

  collaborators with_;
  const std::atomic<bool>* hold_ = nullptr;
  std::vector<std::uint64_t> held_;  ///< client ids
};

}  // namespace wirebird::broker
