#include "tests/simulator/scenarios/random_load.hh"

#include "tests/simulator/clients/load_client.hh"
#include "tests/simulator/clients/mqtt_client.hh"
#include "tests/simulator/scenarios/pressure_paths.hh"
#include "tests/simulator/simulation.hh"
#include "tests/simulator/storage/storage_engine.hh"

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <deque>
#include <initializer_list>
#include <string>
#include <vector>

#include <gtest/gtest.h>

namespace wirebird::simulator {
namespace {

/// Half of it is for output. A subscriber lags from 2.5 MB on.
constexpr std::size_t load_arena_bytes = std::size_t{48} << 20U;
constexpr std::size_t load_publishers_max = 300;

template <typename T>
T one_of(const load_choice& choose, std::initializer_list<T> list) {
  return list.begin()[choose(list.size())];
}

/// The nodes of a path, with the default options.
std::vector<node_options> load_nodes(const std::string& path) {
  std::vector<node_options> nodes = nodes_for(path);
  for (node_options& each : nodes) {
    each.configure = [](broker::options& rules) { rules.route.connections_max = 1; };
    each.arena_bytes = load_arena_bytes;
    each.connections_max = 512;
    each.receive_buffer_bytes = 64 * 1024;
  }
  return nodes;
}

load_client& connect_load(simulation& sim, std::size_t node, unsigned worker) {
  sim.run(100us);  // so that no SYN is dropped
  return sim.connect_as<load_client>(node, {.worker = worker % sim[node].options.workers});
}

/// Numbers the messages of each publisher, and checks that all arrive in their order.
class numbered_messages {
 public:
  /// `is_ordered`: false if several readers share the messages.
  numbered_messages(simulation& sim, std::size_t publishers, bool is_ordered = true)
      : sim_(sim), sent_(publishers), next_(publishers), is_ordered_(is_ordered) {}

  [[nodiscard]] std::string make(std::size_t publisher, std::size_t bytes) {
    const std::size_t number = first_number + publisher * per_publisher + sent_[publisher]++;
    return std::string(bytes - digits, 'x') + std::to_string(number);
  }
  void on_message(std::string_view content) {
    std::size_t number = 0;
    std::from_chars(content.end() - digits, content.end(), number);
    const std::size_t expected = next_.at((number - first_number) / per_publisher)++;
    sim_.expect(!is_ordered_ || number % per_publisher == expected, "publisher order");
    ++received;
  }
  void read_with(load_client& reader) {
    reader.on_message = [this](std::string_view content) { on_message(content); };
  }

  std::size_t received = 0;

 private:
  static constexpr std::size_t digits = 10;
  static constexpr std::size_t first_number = 1'000'000'000;
  static constexpr std::size_t per_publisher = 1'000'000;

  simulation& sim_;
  std::vector<std::size_t> sent_;
  std::vector<std::size_t> next_;
  bool is_ordered_;
};

/// A publisher and a fast reader, whose messages must arrive within a limit.
class bystander {
 public:
  bystander(simulation& sim, load_client& from, load_client& to, std::string subject)
      : sim_(sim), from_(from), subject_(std::move(subject)) {
    to.subscribe(subject_);
    to.on_message = [this](std::string_view) { sent_at_.pop_front(); };
  }
  /// `pause`: the line stops for so long after the front of each message.
  void start(std::size_t bytes, duration limit, duration pause = {}) {
    sim_.script.every(300ms + pause, [this, bytes, limit, pause] {
      sim_.expect(sent_at_.empty() || sim_.now() - sent_at_.front() <= limit, "bystanders",
                  "a message on " + subject_ + " is late");
      sent_at_.push_back(sim_.now() + pause);
      if (pause == 0s) {
        from_.publish(subject_, std::string(bytes, 'b'));
        return true;
      }
      from_.begin_upload(subject_, std::string(bytes, 'b'));
      from_.send_part(sim_.choices().below(bytes / 8));
      sim_.responses.after(pause, [this] { from_.send_part(SIZE_MAX); });
      return true;
    });
  }

 private:
  simulation& sim_;
  load_client& from_;
  std::string subject_;
  std::deque<instant> sent_at_;
};

void run_load(simulation& sim, const std::function<bool()>& is_done, duration limit) {
  sim.run_until([&] { return is_done() || sim.checks.has_failed(); }, limit);
}

/// Work on whole messages of a megabyte takes longer than that rule allows.
void prepare_load(simulation& sim) {
  sim.checks.waive("short iterations");
}

}  // namespace

void play_many_publishers(std::uint64_t seed, const load_choice& choose) {
  constexpr std::size_t burst_bytes = 36'000'000;
  const std::string path = one_of(choose, {"worker", "lane", "lane", "route", "leaf", "hub",
                                           "gateway", "route_and_leaf", "two_leaves"});
  const auto bytes = one_of<std::size_t>(choose, {120'000, 900'000, 30'000, 2000});
  const std::size_t count =
      std::min(one_of<std::size_t>(choose, {load_publishers_max, load_publishers_max, 60, 4}),
               burst_bytes / bytes);
  const std::string interest = one_of(choose, {"wildcard", "each", "group"});
  const auto rate = one_of<std::uint64_t>(choose, {20'000'000, 4'000'000, 1'000'000});
  const bool has_busy_worker = choose(2) == 1;
  std::vector<node_options> nodes = load_nodes(path);
  const bool uses_mqtt = choose(4) == 3 && !nodes[0].hub;
  SCOPED_TRACE(testing::Message() << count << (uses_mqtt ? " MQTT" : "") << " publishers of "
                                  << bytes << " bytes, path " << path << ", interest " << interest
                                  << ", rate " << rate << ", busy worker " << has_busy_worker);
  nodes[0].has_mqtt = nodes[0].has_engine = uses_mqtt;
  simulation sim(seed, nodes);
  prepare_load(sim);
  if (uses_mqtt) sim.keep<storage_engine>(sim, 0U);
  const std::size_t far = nodes.size() - 1;
  const unsigned far_worker = nodes[far].workers - 1;
  const std::size_t members = interest == "group" ? 2 : 1;
  auto& pictures = sim.keep<numbered_messages>(sim, count, members == 1);
  std::vector<load_client*> collectors;
  for (std::size_t i = 0; i < members; ++i)
    pictures.read_with(*collectors.emplace_back(&connect_load(sim, far, far_worker)));
  for (load_client* const each : collectors) {
    if (interest != "each") each->subscribe("camera.*", members == 1 ? "" : "collectors");
    for (std::size_t i = 0; interest == "each" && i < count; ++i)
      each->subscribe("camera." + std::to_string(i));
  }
  auto& other = sim.keep<bystander>(sim, connect_load(sim, 0, 0),
                                    connect_load(sim, far, far_worker), "other");
  std::vector<client*> cameras;
  for (unsigned i = 0; i < count; ++i) {
    cameras.push_back(uses_mqtt ? static_cast<client*>(&sim.connect_as<mqtt_client>(0, {}))
                                : &connect_load(sim, 0, has_busy_worker ? 0 : i));
    sim.run(100us);
  }
  sim.settle();

  for (load_client* const each : collectors) each->bytes_per_second = rate / members;
  if (has_busy_worker) sim[far].freeze_worker(far_worker, 100ms);
  const std::size_t per_camera = burst_bytes / bytes / count;
  for (std::size_t i = 0; i < count; ++i) {
    const std::string name = std::to_string(i);
    if (!uses_mqtt)
      static_cast<load_client*>(cameras[i])->flood("camera." + name, per_camera, [&, i] {
        return pictures.make(i, bytes);
      });
    for (std::size_t left = uses_mqtt ? per_camera : 0; left > 0; --left)
      static_cast<mqtt_client*>(cameras[i])
          ->publish_unrecorded("camera/" + name, 0, false, pictures.make(i, bytes), "");
  }
  other.start(bytes, 500ms);
  run_load(
      sim, [&] { return pictures.received == per_camera * count; },
      duration(1s) * static_cast<duration::rep>(burst_bytes / rate) * 5 / 4 + 3s);
}

void play_small_site(std::uint64_t seed, const load_choice& choose) {
  constexpr std::size_t bytes = 1000;
  const std::string path = one_of(choose, {"leaf", "route", "gateway"});
  const auto count = one_of<std::size_t>(choose, {200, 200, 50});
  const std::size_t per_sensor = 20'000 / count;
  const auto gap = one_of<duration>(choose, {0us, 1ms, 4ms});
  // With a second space in their lines, messages pass the gates one by one.
  const std::string space = one_of(choose, {" ", " ", ""});
  SCOPED_TRACE(testing::Message() << count << " publishers " << gap / 1us << " us apart, path "
                                  << path);
  std::vector<node_options> nodes = load_nodes(path);
  nodes[0].arena_bytes = node_options().arena_bytes;
  // As with kernel sockets, a whole read of each publisher is there when its turn comes.
  nodes[0].limits_rings = false;
  nodes[0].receive_buffer_bytes = 256 * 1024;
  nodes[0].wire.receive_ring = 16 * 1024;
  nodes[1].arena_bytes = std::size_t{13} << 20U;  // as with 128 MB and two workers
  nodes[1].workers = 2;
  nodes[1].wire.delay = 300us;
  simulation sim(seed, nodes);
  prepare_load(sim);
  auto& rows = sim.keep<numbered_messages>(sim, count);
  load_client& reader = connect_load(sim, 1, choose(2));
  reader.subscribe("sensor.*");
  rows.read_with(reader);
  std::vector<load_client*> sensors;
  sensors.reserve(count);
  for (unsigned i = 0; i < count; ++i) sensors.push_back(&connect_load(sim, 0, i));
  sim.settle();
  reader.bytes_per_second = 5'000'000;
  // Workers that share their cores with other programs.
  sim.script.every(7ms, [&sim] {
    sim[sim.choices().below(2)].freeze_worker(static_cast<unsigned>(sim.choices().below(2)), 4ms);
    return true;
  });
  for (std::size_t i = 0; i < count; ++i) {
    sensors[i]->flood("sensor." + std::to_string(i) + space, per_sensor,
                      [&, i] { return rows.make(i, bytes); });
    sim.run(gap);
  }
  run_load(sim, [&] { return rows.received == per_sensor * count; }, 10s);
}

void play_mixed_viewers(std::uint64_t seed, const load_choice& choose) {
  constexpr std::size_t each_kind = 8;
  constexpr std::size_t bytes = 120'000;
  const std::string path = one_of(choose, {"lane", "route", "leaf", "gateway"});
  SCOPED_TRACE(path);
  const std::vector<node_options> nodes = load_nodes(path);
  simulation sim(seed, nodes);
  prepare_load(sim);
  const std::size_t far = nodes.size() - 1;
  load_client& slow = connect_load(sim, far, 1);
  std::vector<bystander*> views;
  std::vector<load_client*> cameras;
  for (std::size_t i = 0; i < each_kind; ++i) {
    slow.subscribe("camera." + std::to_string(i));
    cameras.push_back(&connect_load(sim, 0, 0));
    views.push_back(&sim.keep<bystander>(sim, connect_load(sim, 0, 0), connect_load(sim, far, 1),
                                         "camera." + std::to_string(each_kind + i)));
  }
  sim.settle();
  slow.bytes_per_second = 2'000'000;
  for (std::size_t i = 0; i < each_kind; ++i)
    cameras[i]->flood("camera." + std::to_string(i), 48, [] { return std::string(bytes, 'x'); });
  // Each view needs one trial, of which a full gate grants only a few at a time.
  for (bystander* const each : views) {
    sim.run(2s);
    each->start(bytes, 100ms);
  }
  sim.run(6s);
  slow.bytes_per_second = 0;
}

void play_burst_from_afar(std::uint64_t seed, const load_choice& choose) {
  const std::string path = one_of(choose, {"leaf", "hub", "gateway", "two_leaves"});
  const auto bytes = one_of<std::size_t>(choose, {1000, 30'000});
  const bool has_thin_line = choose(2) == 1;
  const std::size_t burst_bytes = has_thin_line ? 9'000'000 : 4'500'000;
  SCOPED_TRACE(testing::Message() << bytes << " bytes, path " << path << ", thin line "
                                  << has_thin_line);
  std::vector<node_options> nodes = load_nodes(path);
  // A thin line is buffered by the sender, although the reader's node has little memory.
  for (node_options& each : nodes)
    if (has_thin_line && &each != &nodes.back()) each.arena_bytes = 4 * load_arena_bytes;
  simulation sim(seed, nodes);
  prepare_load(sim);
  auto& rows = sim.keep<numbered_messages>(sim, 1U);
  load_client& reader = connect_load(sim, nodes.size() - 1, 0);
  reader.subscribe("rows");
  rows.read_with(reader);
  load_client& writer = connect_load(sim, 0, 0);
  sim.settle();
  if (has_thin_line)
    sim.nodes.back()->wire().bytes_per_second = 2'000'000;
  else
    reader.bytes_per_second = 500'000;
  writer.flood("rows", burst_bytes / bytes, [&] { return rows.make(0, bytes); });
  sim.run(has_thin_line ? 1800ms : 1000ms);
  sim.expect(writer.has_sent_all(), "buffered burst", "the publisher still waits");
  run_load(sim, [&] { return rows.received == burst_bytes / bytes; }, 20s);
}

void play_slow_uploads(std::uint64_t seed, const load_choice& choose) {
  constexpr duration step = 200ms;
  const auto bytes = one_of<std::size_t>(choose, {900'000, 300'000});
  const auto rate = one_of<std::size_t>(choose, {125'000, 40'000, 10'000});
  const auto phones = one_of<std::size_t>(choose, {0, 10});
  const auto ping_interval = one_of<duration>(choose, {2min, 2s});
  const bool is_staggered = choose(2) == 1;
  const auto pause = one_of<duration>(choose, {0ms, 250ms});
  const std::size_t count = is_staggered ? 100 : 36'000'000 / bytes;
  SCOPED_TRACE(testing::Message() << count << " uploads of " << bytes << " bytes at " << rate
                                  << " a second, " << phones << " phones, a PING every "
                                  << ping_interval / 1s << " s, staggered " << is_staggered
                                  << ", pauses of " << pause / 1ms << " ms");
  // A stalled phone answers no PING, so only the default interval outlasts its tunnel.
  const node_options server{.configure =
                                [&](broker::options& rules) {
                                  rules.route.connections_max = 1;
                                  if (phones == 0) rules.ping_interval = ping_interval;
                                },
                            .arena_bytes = load_arena_bytes,
                            .receive_buffer_bytes = 256 * 1024};
  simulation sim(seed, {server, server});
  prepare_load(sim);
  auto& pictures = sim.keep<numbered_messages>(sim, count);
  load_client& archive = connect_load(sim, 0, 0);
  archive.subscribe("picture");
  pictures.read_with(archive);
  auto& near = sim.keep<bystander>(sim, connect_load(sim, 0, 0), connect_load(sim, 0, 0), "near");
  auto& far = sim.keep<bystander>(sim, connect_load(sim, 1, 0), connect_load(sim, 0, 0), "far");
  std::vector<load_client*> cameras;
  while (cameras.size() < count) cameras.push_back(&connect_load(sim, 0, 0));
  sim.settle();

  const duration one_upload = duration(1s) * static_cast<duration::rep>(bytes / rate + 1);
  for (std::size_t i = 0; i < count; ++i) {
    const duration delay = is_staggered ? one_upload * static_cast<duration::rep>(i) / 70 : 0s;
    sim.script.after(delay, [&, i, part = rate / (1s / step)] {
      load_client& camera = *cameras[i];
      camera.begin_upload("picture", pictures.make(i, bytes));
      camera.send_part(4000);
      const instant tunnel_end = sim.now() + (i < phones ? 8s : 0s);
      sim.script.every(step, [&sim, &camera, part, tunnel_end] {
        return sim.now() < tunnel_end || camera.send_part(part);
      });
    });
  }
  // So that the fast messages are not most of the run's work, they shrink with the rate.
  near.start(rate + 100'000, 500ms, pause);
  far.start(rate + 60'000, 500ms);
  // The messages that fit into the memory finish together.
  const auto rounds = static_cast<duration::rep>(count * bytes / 12'000'000 + 1);
  run_load(sim, [&] { return pictures.received == count; }, rounds * one_upload + 8s);
}

void play_stepwise_reader(std::uint64_t seed, const load_choice& choose) {
  const std::string path = one_of(choose, {"worker", "lane", "route", "leaf"});
  const auto step_bytes = one_of<std::size_t>(choose, {600'000, 2'000'000});
  const auto longest_pause = one_of<duration>(choose, {12s, 7s, 25s});
  const auto bytes = one_of<std::size_t>(choose, {1000, 30'000});
  SCOPED_TRACE(testing::Message() << "steps of " << step_bytes << " bytes up to "
                                  << longest_pause / 1s << " s apart, " << bytes << " bytes, path "
                                  << path);
  const std::vector<node_options> nodes = load_nodes(path);
  simulation sim(seed, nodes);
  prepare_load(sim);
  auto& rows = sim.keep<numbered_messages>(sim, 1U);
  load_client& reader = connect_load(sim, nodes.size() - 1, 1);
  reader.subscribe("rows");
  load_client& writer = connect_load(sim, 0, 0);
  sim.settle();

  // The buffers of a proxy grow, and its pauses with them.
  duration pause = 1s;
  const auto rest = [&] {
    reader.stop_reading();
    pause = std::min(2 * pause, longest_pause);
    sim.script.after(pause, [&reader] { reader.resume_reading(); });
  };
  reader.on_message = [&](std::string_view content) {
    rows.on_message(content);
    if (rows.received % (step_bytes / bytes) == 0) rest();
  };
  rest();
  const std::size_t count = 7 * step_bytes / bytes;
  writer.flood("rows", count, [&] { return rows.make(0, bytes); });
  run_load(sim, [&] { return rows.received == count; }, 8 * longest_pause);
}

}  // namespace wirebird::simulator
