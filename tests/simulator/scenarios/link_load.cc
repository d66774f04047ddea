#include "tests/simulator/scenarios/link_load.hh"

#include "perf/load/mixed/traffic.hh"
#include "tests/simulator/clients/counting_client.hh"
#include "tests/simulator/simulation.hh"

#include <algorithm>
#include <bit>

namespace wirebird::simulator {

namespace {

using load::mixed_traffic;

std::string publish_of(const std::string& subject, std::size_t bytes) {
  return "PUB " + subject + " " + std::to_string(bytes) + "\r\n" + std::string(bytes, 'x') + "\r\n";
}

class link_run {
 public:
  explicit link_run(const link_load& load) : load_(load), sim_(1, {server()}) {
    add_subscribers();
    wire_options distant = wire();
    distant.delay = load.publisher_delay;
    publishers_ = connect(load.publishers, distant);
    add_quiet_clients();
    sim_.run(5ms + 10 * load.publisher_delay);
  }

  link_figures run() {
    start_publishers();
    sim_.run(load_.warm_up);
    measures_from_ = sim_.now();
    const std::uint64_t deliveries_before = deliveries_;
    delivered_bytes_ = 0;
    sim_.run(load_.length);
    const double seconds = std::chrono::duration<double>(load_.length).count();
    link_figures seen{
        .longest_iteration = sim_[0].longest_iteration(),
        .deliveries_per_second = static_cast<double>(deliveries_ - deliveries_before) / seconds,
        .delivered_gigabits = static_cast<double>(delivered_bytes_) * 8e-9 / seconds,
        .ring_drops = sim_.count("nic.ring_drops")};
    is_over_ = true;
    sim_.script.clear();
    sim_.run_until([this] { return deliveries_ == expected_ && awaited_ == 0; }, 30s);
    if (round_trips_.empty()) return seen;
    std::ranges::sort(round_trips_);
    seen.median = round_trips_[round_trips_.size() / 2];
    seen.p99 = round_trips_[round_trips_.size() * 99 / 100];
    seen.longest = round_trips_.back();
    return seen;
  }

 private:
  using enum link_load::traffic;

  [[nodiscard]] wire_options wire() const {
    return {.bytes_per_second = load_.gigabits * 125'000'000};
  }
  [[nodiscard]] node_options server() const {
    node_options made = load_.server;
    made.wire.bytes_per_second = wire().bytes_per_second;
    made.connections_max = 2048;
    return made;
  }

  std::vector<counting_client*> connect(std::size_t count, const wire_options& over) {
    const std::size_t machine = sim_.add_machine(over);
    std::vector<counting_client*> all;
    for (unsigned i = 0; i < count; ++i, sim_.run(50us))
      all.push_back(&sim_.connect_as<counting_client>(
          0, {.worker = i % load_.server.workers, .machine = machine}));
    return all;
  }

  [[nodiscard]] std::string subject_of(std::size_t number) const {
    return "load." + std::to_string(load_.kind == pairs ? number % mixed_traffic::subscribers : 0);
  }

  void add_subscribers() {
    std::size_t number = 0;
    for (counting_client* const each : connect(mixed_traffic::subscribers, wire())) {
      each->send(load_.kind == ticks ? ticks_.subscriptions(number)
                                     : "SUB " + subject_of(number) + " 1\r\n");
      ++number;
      each->on_message = [this](std::string_view message) {
        ++deliveries_;
        delivered_bytes_ += message.size();
      };
    }
    sim_.run(5ms);
  }

  void add_quiet_clients() {
    for (counting_client* const each : connect(load_.quiet_clients, wire())) {
      each->send("SUB quiet." + std::to_string(each->number) + " 1\r\n");
      plan_round_trip(*each);
    }
  }

  void plan_round_trip(counting_client& quiet) {
    // The pause keeps a client with larger messages below the rate of a busy one.
    const duration pause = static_cast<duration::rep>(load_.quiet_bytes) * 1us;
    sim_.script.after(pause + sim_.time.any_time_below(1ms), [this, &quiet] {
      ++awaited_;
      quiet.send(publish_of("quiet." + std::to_string(quiet.number), load_.quiet_bytes));
      quiet.on_message = [this, &quiet, began = sim_.now()](std::string_view) {
        --awaited_;
        if (sim_.now() >= measures_from_) round_trips_.push_back(sim_.now() - began);
        if (!is_over_) plan_round_trip(quiet);
      };
    });
  }

  void write(std::size_t publisher) {
    std::string text;
    const std::string same = publish_of(subject_of(publisher), load_.kind == pairs ? 16 : 1024);
    const std::uint64_t before = expected_;
    while (text.size() < mixed_traffic::write_bytes) {
      if (load_.kind == ticks) {
        std::array<char, mixed_traffic::frame_bytes_max> bytes;
        const mixed_traffic::description tick = ticks_.describe(expected_);
        text.append(bytes.data(), ticks_.write_publish(bytes.data(), tick));
        expected_ += static_cast<unsigned>(std::popcount(tick.subject->deliveries));
      } else {
        text += same;
        expected_ += load_.kind == pairs ? 1 : mixed_traffic::subscribers;
      }
    }
    deliveries_per_write_ = expected_ - before;
    publishers_[publisher]->send(text);
  }

  /// As in wirebird-bench, the publishers stay a bounded distance ahead of the subscribers.
  void saturate() {
    const std::size_t writes_each = load_.publisher_delay > 100us ? 256 : 16;
    const std::size_t writes_ahead = std::min<std::size_t>(writes_each * publishers_.size(), 2048);
    for (std::size_t i = 0; i < publishers_.size(); ++i) {
      if (expected_ - deliveries_ > writes_ahead * deliveries_per_write_) return;
      const std::size_t next = turns_++ % publishers_.size();
      if (publishers_[next]->backlog() < writes_each * mixed_traffic::write_bytes) write(next);
    }
  }

  void start_publishers() {
    const auto every = [this](duration interval, auto action) {
      sim_.script.every(interval, [action] {
        action();
        return true;
      });
    };
    if (load_.interval == duration::zero()) return every(10us, [this] { saturate(); });
    const bool is_burst = load_.burst_writes > 1;
    const std::size_t writes = is_burst ? load_.burst_writes * publishers_.size() : 1;
    every(load_.interval / (is_burst ? 1 : std::ssize(publishers_)), [this, writes] {
      for (std::size_t i = 0; i < writes; ++i) write(turns_++ % publishers_.size());
    });
  }

  const link_load& load_;
  const mixed_traffic ticks_{load::traffic_kind::ticks, "ticks"};
  std::vector<counting_client*> publishers_;
  std::vector<duration> round_trips_;
  instant measures_from_ = never;
  std::uint64_t expected_ = 0;
  std::uint64_t deliveries_ = 0;
  std::uint64_t delivered_bytes_ = 0;
  std::uint64_t deliveries_per_write_ = 0;
  std::size_t turns_ = 0;
  std::size_t awaited_ = 0;
  bool is_over_ = false;
  simulation sim_;
};

}  // namespace

link_figures measure(const link_load& load) {
  return link_run(load).run();
}

}  // namespace wirebird::simulator
