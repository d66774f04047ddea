#pragma once

#include "dataplane/steering/steered_queue.hh"
#include "dataplane/worker/orders.hh"
#include "dataplane/worker/worker.hh"
#include "tests/simulator/network/nic.hh"
#include "tests/simulator/nodes/cost_model.hh"
#include "tests/simulator/nodes/shared_lines.hh"

namespace wirebird::simulator {

class host;

/// One real worker, and what its thread does in production. The worker sleeps whenever it may, so
/// a lost wake-up shows as a stall.
class core final : public actor,
                   private queue_owner,
                   private stream::work_clock,
                   private crossing::wakeable {
 public:
  core(timeline&, host&, unsigned number);

  /// Calls the function on the worker's thread, between two iterations.
  void post(std::function<void(worker::worker&, instant)>);

  /// Charges for a system call that the simulation leaves out.
  void spend(duration time) { costs_.system_call_ns.add(static_cast<std::uint64_t>(time.count())); }

  [[nodiscard]] const cost_model& costs() const { return costs_; }

  worker::worker self;
  worker::orders commands;
  nic_queue queue;
  std::optional<steering::steered_queue> steering;
  std::optional<tcp::dialer> dialer;
  duration longest_iteration{};  ///< without the slowdown
  /// The same without the allowance for the bytes that this very iteration has written or dropped.
  duration longest_iteration_apart_from_bytes{};
  /// The same with a further allowance for each message that this very iteration has written.
  duration longest_iteration_apart_from_output{};
  static constexpr duration allowance_per_message = std::chrono::nanoseconds(100);

 private:
  void run(instant now) override;
  [[nodiscard]] bool iterate(instant now);
  /// Runs the broker's invariant_checks, less often the longer they take.
  void verify_invariants();
  [[nodiscard]] bool falls_asleep();
  instant read() noexcept override;
  instant local_time() override;
  void interrupt() override;
  void wake() noexcept override { interrupt(); }
  void before_receive() override;
  void on_sleep() override { is_asleep_ = true; }

  host& host_;
  cost_model costs_;
  std::vector<std::function<void(worker::worker&, instant)>> posted_;
  instant clock_origin_{};  ///< the local time at which the total cost would be zero
  duration spin_pause_{};
  std::size_t iterations_until_check_ = 0;
  bool is_asleep_ = false;
  bool is_preempted_ = false;
};

/// A computer with one NIC. The machines of clients also run a worker, for its TCP stack only.
class host final : private broker::id_source, private broker::event_sink {
 public:
  /// Without a snapshot, the host is a machine of clients, whose work takes no time.
  host(timeline&, ethernet&, const node_options&, const worker::snapshot* = nullptr);
  ~host();

  /// Ends the transports. returns: what is still in use; empty: nothing.
  std::string release();

  const node_options options;
  const bool is_server;
  nic device;
  // Only with several workers, and if the options ask for them.
  std::optional<worker_loads> loads;
  std::optional<steering::flow_table> flows;
  std::optional<shared_lines> lines;
  /// Why the broker has closed each client, by the client's host number and port; empty: open.
  std::map<std::pair<std::uint8_t, std::uint16_t>, std::string_view> close_reasons;

 private:
  friend core;
  std::uint64_t next_client_id() noexcept override { return ++last_client_id_; }
  void on_client_created(const broker::client_identity& client) noexcept override {
    close_reasons[{client.remote.address.octets.back(), client.remote.port}] = {};
  }
  void on_client_closed(const broker::client_identity&, broker::close_reason) noexcept override;
  void on_client_error(const broker::client_identity&, std::string_view text) noexcept override {
    on_notice(text);
  }
  void on_refusal(const broker::client_identity&, std::string_view text) noexcept override {
    on_notice(text);
  }
  void on_slow_consumer(const broker::client_identity&,
                        const broker::slow_consumer&) noexcept override {}
  void on_publishers_stalled(const broker::client_identity&,
                             const broker::publisher_stall&) noexcept override {
    log.emplace_back("a subscriber stalls publishers");
  }
  void on_notice(std::string_view text) noexcept override { log.emplace_back(text); }

  const worker::snapshot& first_snapshot_;
  std::uint64_t last_client_id_ = 0;
  std::optional<crossing::mesh> lanes_;
  std::optional<steering::frame_mesh> frame_lanes_;
  shared_wire wire_{options.workers};
  core* running_ = nullptr;

 public:
  std::vector<std::string> log;  ///< errors, refusals and notices of the workers
  std::deque<core> cores;
};

}  // namespace wirebird::simulator
