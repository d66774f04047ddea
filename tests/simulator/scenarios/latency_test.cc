// The latency of healthy clients beside the faults of tests/faults/SCENARIOS.md. WIREBIRD_SOAK
// selects the full numbers of connections.
#include "dataplane/base/heap.hh"
#include "dataplane/broker/options.hh"
#include "tests/simulator/clients/probe.hh"
#include "tests/simulator/nodes/http_relay.hh"

#include <algorithm>

#include <gtest/gtest.h>

namespace wirebird::simulator {

namespace {

std::size_t sized(std::size_t in_ci, std::size_t full) {
  return std::getenv("WIREBIRD_SOAK") == nullptr ? in_ci : full;
}

std::string repeated(const std::string& text, std::size_t count) {
  std::string all;
  for (; count > 0; --count) all += text;
  return all;
}

/// The checker does not follow these messages, which saves its memory.
std::string untracked_publish(const std::string& subject, std::size_t bytes) {
  return "PUB " + subject + " " + std::to_string(bytes) + "\r\n" + std::string(bytes, 'x') + "\r\n";
}

/// It is strict, because the clients' TCP takes the single bytes that probe a closed window.
void set_short_deadline(broker::options& rules) {
  rules.write_deadline = 1s;
  rules.is_deadline_strict = true;
}

using crowd = std::vector<client*>;

/// One worker, the probe, and machines for the clients that cause the fault.
struct fault_run {
  static constexpr std::uint32_t connections = 16 * 1024;
  /// The node has the same wire, so the two machines of the crowd can fill it.
  static constexpr wire_options crowd_wire{.bytes_per_second = 1'250'000'000};

  explicit fault_run(const node_options& server = {.wire = crowd_wire,
                                                   .connections_max = connections})
      : sim(1, {server}) {}

  /// Opens 50,000 connections a second, each of which sends the text.
  crowd join(std::size_t count, const std::string& text, bool reads = true,
             std::uint16_t port = client_port) {
    crowd all;
    for (; count > 0; --count, sim.run(20us)) {
      client& one = sim.connect_as<client>(0, {.machine = reads ? machine : small_windows}, port);
      one.may_be_closed = true;
      if (!reads) one.stop_reading();
      one.send(text);
      all.push_back(&one);
    }
    return all;
  }
  /// At the fitted costs, a million of them act each second, which is more than a kernel can do.
  void with_each(const crowd& all, const std::function<void(client&)>& action, duration gap = 1us) {
    for (client* const each : all) {
      action(*each);
      sim.run(sim.time.costs.bound(gap));
    }
  }
  void expect_closed(const crowd& all, duration limit) {
    sim.run_until(
        [&] { return std::ranges::none_of(all, &std::string_view::empty, &client::close_reason); },
        limit);
    sim.run(20ms);
    with_each(all, &client::reset);
  }

  simulation sim;
  std::size_t machine = sim.add_machine(crowd_wire, connections);
  std::size_t small_windows = sim.add_machine(crowd_wire, connections, 4096);
  probe healthy{sim};
};

const std::string quiet_connect = "CONNECT {\"verbose\":false}\r\n";

TEST(latency, s08_subscribers_close_their_windows) {
  fault_run run({.configure = set_short_deadline,
                 .wire = fault_run::crowd_wire,
                 .connections_max = fault_run::connections});
  const crowd army = run.join(sized(1000, 5000), quiet_connect + "SUB army 1\r\n", false);
  nats_client& publisher = run.sim.connect(0);
  run.sim.script.every(10ms, [&publisher] {
    publisher.publish("army", 1024);
    return true;
  });
  run.expect_closed(army, 3s);
  run.healthy.finish();
}

TEST(latency, s09_logins_drip_or_publish_first) {
  fault_run run;
  const crowd slow = run.join(sized(1500, 10'000), "");
  for (const char each : std::string_view("CONNECT {}\r\nPING\r\n")) {
    const auto drip = [each](client& one) { one.send({&each, 1}); };
    run.with_each(slow, drip, 2us);  // a PING with its PONG and ACK takes the worker more than 1 us
    run.sim.run(each == ' ' ? 1s : 20ms);
  }
  for (const client* const each : slow)
    run.sim.run_until([each] { return each->input.find("PONG") != std::string::npos; }, 1s);
  run.with_each(slow, &client::close);
  run.join(sized(200, 1000), "PUB x 4096\r\n" + std::string(2048, 'p'));
  run.expect_closed(run.join(sized(200, 1000), "PUB x 1048576\r\n" + std::string(32768, 'p')), 5s);
  run.healthy.finish();
}

TEST(latency, s12_one_client_publishes_to_a_million_subjects) {
  fault_run run;
  run.sim.connect(0).send("SUB flood.7.> a\r\nSUB flood.*.77 b\r\n");
  nats_client& publisher = run.sim.connect(0);
  publisher.flood(sized(400'000, 3'000'000), [&] {
    const std::uint64_t subject = run.sim.choices().below(1'000'000);
    publisher.send(untracked_publish(
        "flood." + std::to_string(subject / 1000) + "." + std::to_string(subject % 1000), 4));
  });
  run.sim.run_until([&] { return publisher.has_sent_all(); });
  run.healthy.finish();
}

/// Each subscriber has another subscription ID, and therefore its own copy of each message.
void flood_subscribers(const node_options& server, std::size_t subscribers,
                       std::size_t publishers) {
  constexpr std::size_t messages = 200;
  fault_run run(server);
  std::array<std::size_t, 8> machines{};
  for (std::size_t& each : machines) each = run.sim.add_machine();
  std::size_t missing = 0;
  for (std::size_t i = 0; i < subscribers; ++i, run.sim.run(20us), missing += messages) {
    nats_client& subscriber = run.sim.connect(0, {.machine = machines[i % machines.size()]});
    subscriber.subscribe("wide");
    subscriber.on_message = [&missing](const delivery&) { --missing; };
  }
  run.sim.run(5ms);
  for (std::size_t i = 0; i < publishers; ++i)
    run.sim.connect(0).flood("wide", 1024, messages / publishers);
  run.sim.run_until([&] { return missing == 0; }, 10s);
  run.healthy.finish();
}

TEST(latency, s13_one_kilobyte_goes_to_thousands_of_subscribers) {
  flood_subscribers({.connections_max = fault_run::connections}, sized(1000, 5000), 1);
}

TEST(latency, s13_offers_a_full_link_more_than_the_memory_holds) {
  for (const auto& [workers, publishers] : {std::pair{1U, 1UL}, {1U, 4UL}, {2U, 1UL}})
    flood_subscribers({.workers = workers,
                       .wire = fault_run::crowd_wire,
                       .arena_bytes = (sized(100, 1024) << 20U) / workers,
                       .connections_max = fault_run::connections},
                      sized(500, 5000), publishers);
}

TEST(latency, s25_http_clients_loiter) {
  fault_run run;
  serve_monitoring(run.sim, run.sim[0]);
  const auto loiter = [&run](std::size_t count, const std::string& first, const std::string& more) {
    const crowd slow = run.join(count, first, false, monitoring_port);
    for (int round = 0; round < 5; ++round) {
      run.sim.run(40ms);
      run.with_each(slow, [&more](client& one) { one.send(more); });
    }
    client& health = *run.join(1, "GET /healthz HTTP/1.1\r\n\r\n", true, monitoring_port).front();
    run.sim.run_until([&] { return health.input.starts_with("HTTP/1.1 200"); }, 100ms);
    health.reset();
    run.with_each(slow, &client::reset);
    run.sim.run(50ms);
  };
  loiter(sized(600, 1000), "GET /varz HTTP/1.1\r\nX: ", "y");
  loiter(sized(600, 1000), "POST /varz HTTP/1.1\r\nContent-Length: 60000\r\n\r\n", "y");
  loiter(sized(50, 1000), repeated("GET /metrics HTTP/1.1\r\n\r\n", 50), "");
  loiter(sized(1500, 10'000), "", "");
  run.healthy.finish();
  run.sim.run(3min);  // the relay's last connections time out
}

TEST(latency, s26_clients_want_all_memory) {
  const std::size_t memory = sized(24, 96) << 20U;
  fault_run run({.configure = set_short_deadline,
                 .wire = fault_run::crowd_wire,
                 .arena_bytes = memory,
                 .connections_max = fault_run::connections});
  for (const auto& [subscribers, bytes] :
       {std::pair{6UL, 1024UL}, std::pair{sized(50, 500), 4096UL}}) {
    const crowd deaf = run.join(subscribers, quiet_connect + "SUB deaf 1\r\n", false);
    nats_client& loud = run.sim.connect(0);
    loud.flood(memory / bytes,
               [&loud, text = untracked_publish("deaf", bytes)] { loud.send(text); });
    run.sim.run_until([&] { return loud.has_sent_all(); });
    run.expect_closed(deaf, 3s);
  }

  // The heap's limit also covers what the simulator has allocated.
  run.sim[0].reload(
      [memory](broker::options& rules) { rules.heap_bytes_max = 2 * heap_bytes() + memory; });
  nats_client& greedy = run.sim.connect(0);
  greedy.may_be_closed = true;
  greedy.flood(20'000, [&greedy, tokens = repeated(".a", 2000)] {
    const std::string name = "s" + std::to_string(greedy.sent_bytes());
    greedy.send("SUB " + name + tokens + ".* " + name + "\r\n");
  });
  run.sim.run_until([&] { return !greedy.errors.empty(); }, 10s);
  greedy.reset();
  run.sim.run(100ms);

  const crowd half =
      run.join(sized(200, 1000), quiet_connect + "PUB half 900000\r\n" + std::string(100'000, 'h'));
  run.sim.run(300ms);
  run.with_each(half, &client::reset);
  run.healthy.finish();
}

TEST(latency, one_client_subscribes_to_many_subjects_at_once) {
  fault_run run;
  nats_client& eager = run.sim.connect(0);
  // Large messages are cheap for their size, so the worker learns to read much at a time.
  eager.send(repeated(untracked_publish("nowhere", 60'000), 50));
  for (int i = 0; i < 20'000; ++i) eager.subscribe("many." + std::to_string(i));
  run.sim.run(50ms);
  run.healthy.finish();
}

TEST(latency, cheap_input_turns_expensive) {
  for (const std::string kind : {"repeated", "alternating", "unmatched"}) {
    SCOPED_TRACE(kind);
    fault_run run;
    for (int i = 0; i < 60; ++i, run.sim.run(20us)) run.sim.connect(0).send("SUB narrow.* a\r\n");
    run.sim.run(5ms);
    std::string input = repeated(untracked_publish("nowhere", 60'000), 50);
    for (int i = 0; i < (kind == "unmatched" ? 30'000 : 2000); ++i)
      input += untracked_publish(kind == "unmatched"                ? std::to_string(i)
                                 : kind == "repeated" || i % 2 == 0 ? "narrow.a"
                                                                    : "narrow.b",
                                 16);
    run.sim.connect(0).send(input);
    run.sim.run(50ms);
    run.healthy.finish();
  }
}

TEST(latency, publishers_fill_the_receive_ring) {
  simulation sim(1, {{.wire = {.bytes_per_second = 3'125'000'000}}});
  const std::string ticks = repeated(untracked_publish("tick", 64), 2000);
  for (int i = 0; i < 128; ++i) sim.connect(0).send(ticks);
  sim.settle();
  sim.expect(sim.count("nic.ring_drops") == 0, "no ring drops");
}

TEST(latency, subscribers_fill_the_wire) {
  fault_run run({.wire = fault_run::crowd_wire});
  for (int i = 0; i < 32; ++i) run.sim.connect(0).send("SUB wide a\r\n");
  run.sim.connect(0).flood("wide", 1024, 1500);
  run.sim.run(50ms);
  run.healthy.finish();
}

// Large segments reach the transmit queue's limit of bytes first, but small ones fill its slots.
TEST(latency, clients_connect_while_small_segments_fill_the_transmit_queue) {
  simulation sim(
      1, {{.wire = {.bytes_per_second = 125'000'000}, .connections_max = fault_run::connections}});
  // The later clients share this machine, so that it has resolved both addresses of the node.
  const client_options remote{.machine = sim.add_machine({}, fault_run::connections)};
  for (int i = 0; i < 3000; ++i, sim.run(20us)) sim.connect(0, remote).subscribe("wide");
  nats_client& publisher = sim.connect(0);
  sim.settle();
  publisher.publish("wide", 1024);
  sim.run_until([&] { return sim.count("tcp.sends_delayed_queue_full") > 0; }, 1s);
  std::size_t waiting = 0;
  for (int i = 0; i < 200; ++i, sim.run(50us)) {
    ++waiting;
    sim.connect(0, remote).ping([&waiting] { --waiting; });
  }
  // The first retransmission of a SYN or SYN-ACK would take a second.
  EXPECT_LT(sim.run_until([&] { return waiting == 0; }) / 1ms, 200);
  EXPECT_EQ(sim.count("tcp.replies_not_sent"), 0U);
}

}  // namespace

}  // namespace wirebird::simulator
