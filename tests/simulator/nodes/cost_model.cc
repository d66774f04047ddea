#include "tests/simulator/nodes/cost_model.hh"

#include "dataplane/worker/worker.hh"
#include "tests/simulator/network/nic.hh"
#include "tests/simulator/nodes/shared_lines.hh"

namespace wirebird::simulator {

namespace {

constexpr double message_ns = 50;
constexpr double written_byte_ns = 0.05;

}  // namespace

cost_model::cost_model(const cost_factors& factors)
    : factors_(factors),
      iteration_(scaled("iteration", 300, iterations)),
      clock_reading_(scaled("clock_reading", 30, clock_readings)) {}

cost_model::term cost_model::scaled(const char* name, double fitted_ns,
                                    const counter& count) const {
  return {name, static_cast<std::uint64_t>(fitted_ns * factors_.of(name) * 1000), &count};
}

void cost_model::charge_for(const worker::worker& self, const nic_queue& queue,
                            const accounts::account_table& accounts,
                            duration refused_subscription) {
  workers_ = self.mesh == nullptr ? 1 : self.mesh->workers();
  for (accounts::account_id id = 0; id < accounts.size(); ++id)
    account_memory_.push_back(&accounts.record(id).heap_bytes);
  const auto charge = [this](const char* name, double ns, const auto&... counts) {
    (terms_.push_back(scaled(name, ns, counts)), ...);
  };
  const tcp::counters& tcp = self.port->tcp.counts();
  const broker::counters& of = self.broker.counts();
  charge("received_frame", 100, queue.received_frames);
  charge("received_segment", 220, tcp.segments_in);
  charge("received_byte", 0.15, tcp.received_bytes);
  charge("sent_packet", 300, queue.sent_packets);
  charge("read_message", message_ns, of.in_msgs, of.worker_messages_received);
  charge("written_message", message_ns, of.out_msgs, of.worker_messages_sent);
  charge("written_byte", written_byte_ns, of.out_bytes);
  charge("table_byte", 1, table_bytes_);
  charge("cache_miss", 300, of.match_cache_misses);
  charge("subscription_change", 400, of.subscriptions_added, of.subscriptions_removed);
  charge("refused_subscription", static_cast<double>(refused_subscription.count()),
         of.subscriptions_no_memory);
  charge("opened_connection", 3000, of.connections);
  charge("info_line", 1500, of.info_lines);
  charge("closed_connection", 1000, tcp.ended_server_closed, tcp.ended_server_reset,
         tcp.ended_peer_closed, tcp.ended_peer_reset);
}

void cost_model::charge_again_for_links(const broker::counters& of) {
  for (const counter* const each : {&of.route_in_msgs, &of.leaf_in_msgs, &of.gateway_in_msgs})
    terms_.push_back(scaled("read_message", message_ns, *each));
  for (const counter* const each : {&of.route_out_msgs, &of.leaf_out_msgs, &of.gateway_out_msgs})
    terms_.push_back(scaled("written_message", message_ns, *each));
  for (const counter* const each : {&of.route_out_bytes, &of.leaf_out_bytes, &of.gateway_out_bytes})
    terms_.push_back(scaled("written_byte", written_byte_ns, *each));
}

void cost_model::charge_for_lines(shared_lines& lines, unsigned worker,
                                  const counter& steered_frames, duration transfer) {
  // A core has at least ten buffers for cache misses that do not depend on each other.
  constexpr double concurrent_transfers = 10;
  constexpr double lines_per_frame = 24;
  const auto ns = static_cast<double>(transfer.count());
  lines_ = &lines;
  worker_ = worker;
  terms_.push_back(scaled("awaited_line", ns, lines.of(worker).awaited));
  terms_.push_back({"queued_line", 1000, &lines.of(worker).queued_ns});
  terms_.push_back(scaled("streamed_line", ns / concurrent_transfers, lines.of(worker).streamed));
  terms_.push_back(
      scaled("steered_frame", ns + lines_per_frame * ns / concurrent_transfers, steered_frames));
}

void cost_model::skip_other_workers() {
  seen_memory_ = 0;
  for (const auto* const each : account_memory_)
    seen_memory_ += each->load(std::memory_order_relaxed);
}

duration cost_model::work() {
  if (lines_ != nullptr) lines_->observe(worker_);
  // The accounts pay for each worker's copy of a subject.
  const std::size_t before = seen_memory_;
  skip_other_workers();
  table_bytes_.add((std::max(before, seen_memory_) - std::min(before, seen_memory_)) / workers_);
  std::uint64_t picoseconds = 0;
  for (const term& each : terms_) picoseconds += each.picoseconds * each.count->value();
  return duration(picoseconds / 1000 + system_call_ns.value());
}

duration cost_model::overhead() const {
  return duration((iterations.value() * iteration_.picoseconds +
                   clock_readings.value() * clock_reading_.picoseconds) /
                  1000);
}

std::vector<cost_model::term> cost_model::terms() const {
  std::vector<term> all = terms_;
  all.push_back(iteration_);
  all.push_back(clock_reading_);
  return all;
}

}  // namespace wirebird::simulator
