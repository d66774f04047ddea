#include "tests/simulator/scenarios/distant_load.hh"

#include "tests/simulator/nodes/host.hh"
#include "tests/simulator/simulation.hh"

#include <algorithm>

namespace wirebird::simulator {

namespace {

constexpr duration write_interval = 100us;

std::string messages_of(const std::string& subject, std::size_t bytes, int count) {
  std::string text;
  while (count-- > 0)
    text +=
        "PUB " + subject + " " + std::to_string(bytes) + "\r\n" + std::string(bytes, 'x') + "\r\n";
  return text;
}

class distant_run {
 public:
  explicit distant_run(const distant_load& load)
      : load_(load),
        sim_(1, {{.wire = {.bytes_per_second = load.gigabits * 125'000'000},
                  .slowdown = load.slowdown,
                  .limits_rings = load.limits_rings}}),
        distant_(connect(load.distant_publishers, load.round_trip / 2 - wire_options{}.delay)),
        local_(connect(load.local_publishers, wire_options{}.delay)),
        quiet_(connect(1, wire_options{}.delay)) {
    for (client* const each : distant_)
      each->send("SUB " + std::to_string(each->number) + " 1\r\n");
    for (int reply = 0; reply < 10; ++reply, sim_.run(3 * load.round_trip + 1ms))
      for (client* const each : distant_)
        each->send(messages_of(std::to_string(each->number), 7000, 1));
    sim_.machine(distant_.front()->options.machine).device.wire.delay += load.added_round_trip / 2;
  }

  distant_figures run() {
    start_publishing();
    const duration round_trip = load_.round_trip + load_.added_round_trip;
    sim_.run(20ms + 25 * round_trip);
    const distant_figures before{acknowledged(distant_), acknowledged(local_)};
    const duration length = 30ms + 10 * round_trip;
    sim_.run(length);
    const double seconds = std::chrono::duration<double>(length).count();
    return {(acknowledged(distant_) - before.distant_rate) / seconds,
            (acknowledged(local_) - before.local_rate) / seconds, sim_.count("nic.ring_drops")};
  }

  std::uint64_t mean_window() {
    start_publishing();
    const duration round_trip = load_.round_trip + load_.added_round_trip;
    sim_.run(5ms + 25 * round_trip);
    constexpr unsigned samples = 40;
    std::uint64_t sum = 0;
    for (unsigned i = 0; i < samples; ++i, sim_.run(round_trip / 4))
      sum += distant_.front()->server_window();
    return sum / samples;
  }

 private:
  void start_publishing() {
    // A connection counts as a quiet client until it has been busy for 250 ms.
    for (int round = 0; round < 40; ++round, sim_.run(8ms))
      for (const auto* const group : {&distant_, &local_})
        for (client* const each : *group) each->send(write_);
    began_ = sim_.now();
    sim_.script.every(write_interval, [this] {
      publish();
      return true;
    });
  }

  std::vector<client*> connect(std::size_t count, duration delay) {
    const std::size_t machine = sim_.add_machine({.delay = delay});
    std::vector<client*> all;
    for (; all.size() < count; sim_.run(50us)) {
      all.push_back(&sim_.connect_as<client>(0, {.machine = machine}, client_port));
      all.back()->send("CONNECT {\"verbose\":false}\r\n");
    }
    return all;
  }

  static double acknowledged(const std::vector<client*>& group) {
    double sum = 0;
    for (const client* const each : group) sum += static_cast<double>(each->acknowledged_bytes());
    return sum / static_cast<double>(std::max<std::size_t>(group.size(), 1));
  }

  void saturate(const std::vector<client*>& group, std::size_t send_buffer_bytes) {
    for (client* const each : group)
      while (each->backlog() < send_buffer_bytes) each->send(write_);
  }

  void publish() {
    saturate(distant_, (std::size_t{6} << 20) / std::min<std::size_t>(distant_.size(), 8));
    if (load_.local_bytes_per_second == 0) saturate(local_, std::size_t{1} << 20);
    const auto passed_us = static_cast<std::uint64_t>((sim_.now() - began_) / 1us);
    for (; local_bytes_ < load_.local_bytes_per_second * passed_us / 1'000'000;
         local_bytes_ += write_.size())
      for (client* const each : local_)
        if (each->backlog() < std::size_t{1} << 20) each->send(write_);
    if (load_.has_quiet_client && quiet_.front()->backlog() == 0) quiet_.front()->send("PING\r\n");
  }

  const distant_load& load_;
  const std::string write_ = messages_of("load", 1024, 24);
  simulation sim_;
  std::vector<client*> distant_;
  std::vector<client*> local_;
  std::vector<client*> quiet_;
  instant began_{};
  std::uint64_t local_bytes_ = 0;
};

}  // namespace

distant_figures measure(const distant_load& load) {
  return distant_run(load).run();
}

std::uint64_t measure_window(const distant_load& load) {
  return distant_run(load).mean_window();
}

}  // namespace wirebird::simulator
