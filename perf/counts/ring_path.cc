// Passes messages from libwirebird through shared memory or a Unix socket and one worker back to
// libwirebird, for perf/ring_instructions. One thread runs both clients and the worker in turn, and
// the worker's time is virtual, so the counts repeat. Every message is checked.
#include "client/include/wirebird.hh"
#include "dataplane/worker/limits.hh"
#include "dataplane/worker/poll_loop.hh"
#include "perf/counts/broker_in_memory.hh"

#include <array>
#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <cstring>
#include <functional>
#include <future>
#include <iostream>
#include <span>
#include <string>
#include <string_view>

#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

namespace wirebird::bench {
namespace {

using namespace std::chrono_literals;

constexpr std::size_t ring_bytes = std::size_t{512} * 1024;
constexpr std::size_t payload_bytes = 64;
constexpr duration batch_interval = 50us;
constexpr std::size_t iterations_max = 1000;  ///< for one batch

/// The parts of an exchange, as bits.
enum part : unsigned {
  library = 1,         ///< wirebird_publish(), and the wirebird_next() that returns the message
  iteration = 2,       ///< the worker's iterations that pass the message on
  idle_iteration = 4,  ///< one iteration without work
  empty_poll = 8,      ///< one wirebird_next() that finds nothing
};

struct settings {
  std::size_t batch = 1;  ///< messages that are published together
  std::size_t count = 0;  ///< messages that are measured, after as many to warm up
  unsigned counted = 0;   ///< the parts that are measured
  std::string scheme = "shm";
};

/// A worker that listens on a Unix socket and offers rings, as with `--idle spin`.
class ring_server {
 public:
  explicit ring_server(const std::string& path)
      : self_({.arena_bytes = worker::arena_bytes,
               .secret = {1, 2},
               .seed = 1,
               .start = now_,
               .clock = &clock_},
              rules_, identity_, silent_, silent_) {
    sockaddr_un address{.sun_family = AF_UNIX, .sun_path = {}};
    require(path.copy(address.sun_path, sizeof address.sun_path - 1) == path.size(),
            "the path of the socket is too long");
    const int listener = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    require(bind(listener, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0 &&
                listen(listener, 2) == 0,
            "cannot listen");
    sockets::transport& transport =
        self_.sockets.emplace(sockets::options{}, self_.memory, self_.timers, self_.tasks);
    transport.offer_rings(budget_);
    transport.keep_polling_quiet_rings();
    require(transport.adopt_listener(listener,
                                     self_.listeners.of(worker::listener_kind::unix_socket)) == 0,
            "cannot watch the listener");
  }

  /// returns: whether the iteration had work.
  bool iterate_after(duration time) {
    now_ += time;
    const bool is_busy = worker::iterate(self_, now_);
    if (is_busy || !self_.broker.flushed().empty())
      self_.load.on_busy(now_, now_, self_.broker.flushed());
    return is_busy;
  }

 private:
  instant now_{1s};
  stepping_clock clock_;
  broker::options rules_;
  protocol::server_info identity_;
  broker::silent silent_;
  sockets::ring_budget budget_{ring_bytes, 8 * ring_bytes};
  worker::worker self_;
};

struct clients {
  connection publisher;
  connection subscriber;
  std::array<char, payload_bytes> payload{};
  std::uint64_t sent = 0;
  std::uint64_t received = 0;
};

void publish(clients& both, std::size_t count) {
  const message next("bench", {both.payload.data(), both.payload.size()});
  for (; count > 0; --count, ++both.sent) {
    std::memcpy(both.payload.data(), &both.sent, sizeof both.sent);
    require(both.publisher.publish(next, count > 1 ? WIREBIRD_MORE : 0) == WIREBIRD_OK,
            "a message was refused");
  }
}

/// Takes the messages that have arrived, and makes no further call after the last one.
void receive(clients& both) {
  message next;
  for (; both.received < both.sent && both.subscriber.next(next, {}) == WIREBIRD_OK;
       ++both.received)
    require(next.payload().size() == payload_bytes &&
                std::memcmp(next.payload().data(), &both.received, sizeof both.received) == 0,
            "a message is wrong");
}

/// Callgrind counts the instructions of this function.
[[gnu::noinline]] void measured_call(const std::function<void()>& work) {
  work();
  std::atomic_signal_fence(std::memory_order_seq_cst);  // prevents a tail call
}

void connect(clients& both, ring_server& server, const std::string& url) {
  const std::future<void> connected = std::async(std::launch::async, [&] {
    both.publisher.connect(url.c_str());
    both.subscriber.connect(url.c_str());
    both.subscriber.subscribe("bench");
    both.subscriber.check(both.subscriber.flush(60s));
  });
  while (connected.wait_for(100us) != std::future_status::ready) server.iterate_after(10us);
}

void exchange(clients& both, ring_server& server, const settings& chosen) {
  const auto run = [&](part of, const std::function<void()>& work) {
    if ((chosen.counted & of) != 0) return measured_call(work);
    work();
  };
  for (const std::uint64_t end = both.sent + chosen.count; both.sent < end;) {
    // These iterations finish earlier work, and ask the kernel for the events of sockets.
    while (server.iterate_after(batch_interval)) {
    }
    run(idle_iteration, [&] { server.iterate_after(1ns); });
    run(empty_poll, [&] {
      message none;
      require(both.subscriber.next(none, {}) == WIREBIRD_TIMEOUT, "a message came twice");
    });
    run(library, [&] { publish(both, chosen.batch); });
    for (std::size_t iterations = 0; both.received < both.sent; ++iterations) {
      require(iterations < iterations_max, "a message was lost");
      run(iteration, [&] { server.iterate_after(1ns); });
      run(library, [&] { receive(both); });
    }
  }
}

[[noreturn]] void measure(const settings& chosen) {
  std::string folder = "/tmp/ring_path.XXXXXX";
  require(mkdtemp(folder.data()) != nullptr, "cannot make a folder for the socket");
  const std::string path = folder + "/socket";
  ring_server server(path);
  clients both;
  connect(both, server, chosen.scheme + "://" + path);
  unlink(path.c_str());
  rmdir(folder.c_str());
  exchange(both, server, {.batch = chosen.batch, .count = chosen.count, .counted = 0});
  const std::uint64_t before = both.received;
  exchange(both, server, chosen);
  std::cout << R"({"items": )" << both.received - before << "}\n" << std::flush;
  std::_Exit(0);  // the connections are still open
}

unsigned parts_named(std::string_view name) {
  if (name == "message") return library | iteration;
  if (name == "library") return library;
  if (name == "idle_iteration") return idle_iteration;
  return name == "empty_poll" ? unsigned{empty_poll} : 0;
}

}  // namespace
}  // namespace wirebird::bench

int main(int count, char** words) {
  const std::span arguments(words, static_cast<std::size_t>(count));
  wirebird::bench::settings chosen;
  if (arguments.size() == 5) chosen.scheme = arguments[4];
  if (arguments.size() == 4 || arguments.size() == 5) {
    chosen.counted = wirebird::bench::parts_named(arguments[1]);
    chosen.batch = std::strtoul(arguments[2], nullptr, 10);
    chosen.count = std::strtoul(arguments[3], nullptr, 10);
  }
  if (chosen.counted == 0 || chosen.batch == 0 || chosen.count == 0) {
    std::cerr << "Usage: ring_path message|library|idle_iteration|empty_poll BATCH MESSAGES "
                 "[shm|unix]\n";
    return 2;
  }
  wirebird::bench::measure(chosen);
}
