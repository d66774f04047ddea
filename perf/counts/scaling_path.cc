// The workloads of perf/run worker_scaling: subscriptions and small batches on many workers.
#include "dataplane/base/heap.hh"
#include "perf/counts/cluster_in_memory.hh"
#include "perf/load/mixed/ledger.hh"

#include <cstdio>
#include <cstdlib>
#include <string>
#include <vector>

#if __has_include(<valgrind/callgrind.h>)
#include <valgrind/callgrind.h>
#else
#define CALLGRIND_STOP_INSTRUMENTATION
#define CALLGRIND_START_INSTRUMENTATION
#endif

namespace wirebird::broker {
namespace {

using socket = cluster_in_memory::socket;

/// Sends the text and a PING, and runs all workers until the PONG arrives.
void confirm(cluster_in_memory& node, const socket& client, const std::string& text) {
  client.send(text + "PING\r\n");
  std::string received;
  for (int i = 0; received.find("PONG\r\n") == std::string::npos; ++i) {
    bench::require(i < 2000, "no PONG arrived");
    node.iterate();
    client.receive(received);
  }
  bench::require(received.find("-ERR") == std::string::npos, "an operation was refused");
}

socket connect(cluster_in_memory& node, const std::string& subscriptions) {
  const socket made = node.connect(0);
  confirm(node, made,
          "CONNECT {\"verbose\":false,\"pedantic\":false,\"headers\":true}\r\n" + subscriptions);
  return made;
}

/// Prints the heap bytes that the subscriptions take.
void subscribe(cluster_in_memory& node, std::size_t batch, std::size_t count) {
  const socket client = connect(node, "");
  const std::size_t before = heap_bytes();
  CALLGRIND_START_INSTRUMENTATION;
  for (std::size_t done = 0; done < count; done += batch) {
    std::string text;
    for (std::size_t i = done; i < done + batch; ++i)
      text += "SUB devices." + std::to_string(i) + ".state " + std::to_string(i) + "\r\n";
    confirm(node, client, text);
  }
  std::printf("%zu\n", heap_bytes() - before);
}

void publish_ticks(cluster_in_memory& node, std::size_t batch, std::size_t count) {
  std::array<socket, 8> publishers{};
  std::array<socket, load::mixed_traffic::subscribers> subscribers{};
  load::mixed_ledger ledger(load::mixed_traffic(load::traffic_kind::ticks, "bench"),
                            publishers.size(), 1024);
  for (std::size_t i = 0; i < subscribers.size(); ++i)
    subscribers[i] = connect(node, ledger.traffic().subscriptions(i));
  for (socket& each : publishers) each = connect(node, "");

  const auto publish_until = [&](std::size_t total, std::size_t step) {
    while (ledger.published() < total) {
      const std::uint64_t limit = ledger.published() / publishers.size() + step;
      for (std::size_t i = 0; i < publishers.size(); ++i)
        publishers[i].send(ledger.publish(i, limit));
      for (int turn = 0; !ledger.all_delivered(); ++turn) {
        bench::require(turn < 2000, "a message was lost");
        node.iterate();
        for (std::size_t i = 0; i < subscribers.size(); ++i) {
          subscribers[i].host->core().flushed().take([](instant, std::uint64_t) {});
          std::string received;
          subscribers[i].receive(received);
          std::string_view rest = received;
          bench::require(ledger.check(i, rest) && rest.empty(), "a delivery was wrong");
        }
      }
    }
  };
  constexpr std::size_t warm_up = 128'000;  // fills the match caches
  publish_until(warm_up, 8);
  CALLGRIND_START_INSTRUMENTATION;
  publish_until(warm_up + count, batch);
}

}  // namespace
}  // namespace wirebird::broker

int main(int count, char** arguments) {
  namespace broker = wirebird::broker;
  if (count != 5) {
    std::fputs("usage: scaling_path sub|tick WORKERS BATCH COUNT\n", stderr);
    return 2;
  }
  CALLGRIND_STOP_INSTRUMENTATION;
  broker::cluster_in_memory node(1, std::stoul(arguments[2]), {}, nullptr);
  const auto run = std::string(arguments[1]) == "sub" ? broker::subscribe : broker::publish_ticks;
  run(node, std::stoul(arguments[3]), std::stoul(arguments[4]));
  CALLGRIND_STOP_INSTRUMENTATION;
  // Workers are destroyed one by one, and the first could wait for ever for room on its lanes.
  std::exit(0);
}
