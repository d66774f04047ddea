// The clients of `perf/run market_data`, for a server on 127.0.0.1:
// market_load PORT MODE NUMBER [SYMBOLS [WATCHED]]
//
//   feed          publishes 20,000 ticks a second on px.0 to px.99 for NUMBER ms, and then `done`
//   nats.c        reads for NUMBER ms from the first tick on, and needs 0.5 ms for each message
//   libwirebird   does the same
//   crowd         has NUMBER connections that read as fast as they can, up to `done`
//
// With SYMBOLS, the feed draws each tick from so many symbols by Zipf's law. With WATCHED, each
// reader of the crowd draws so many of them in the same way, and subscribes to each.
//
// A tick has the nanoseconds of the monotonic clock as text. Each reader prints "ready" when it has
// subscribed, and later one JSON object.
#include "client/include/wirebird.hh"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <exception>
#include <optional>
#include <random>
#include <set>
#include <stdexcept>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include <nats/nats.h>
#include <netinet/in.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

namespace {

using namespace std::chrono_literals;
using steady = std::chrono::steady_clock;

constexpr unsigned subjects = 100;
constexpr unsigned ticks_per_ms = 20;
constexpr auto work_per_message = 500us;
constexpr std::chrono::milliseconds timeout = 30s;

void require(bool holds, const char* what) {
  if (!holds) throw std::runtime_error(std::string(what) + " has failed");
}

void say(const std::string& line) {
  std::puts(line.c_str());
  std::fflush(stdout);
}

/// Draws the symbol of rank n with a weight of 1 / n.
class skewed_market {
 public:
  explicit skewed_market(long symbols)
      : ranks_(static_cast<std::size_t>(symbols), 0.5, static_cast<double>(symbols) + 0.5,
               [](double rank) { return 1 / rank; }) {}

  [[nodiscard]] unsigned draw() { return ranks_(dice_); }

 private:
  std::mt19937 dice_{1};
  std::discrete_distribution<unsigned> ranks_;
};

void note_age(std::string& ages_us, std::string_view tick, steady::time_point now) {
  const auto age = now.time_since_epoch() - std::stoll(std::string(tick)) * 1ns;
  ages_us.append(ages_us.empty() ? "" : ",").append(std::to_string(age / 1us));
}

void feed(const std::string& url, std::chrono::milliseconds length, long symbols) {
  skewed_market market(symbols);
  wirebird::connection nats(url.c_str());
  const steady::time_point start = steady::now();
  unsigned sent = 0;
  for (auto passed = 0ms; passed < length; ++passed) {
    std::this_thread::sleep_until(start + passed);
    for (unsigned left = ticks_per_ms; left > 0; --left, ++sent) {
      const std::string subject =
          "px." + std::to_string(symbols > 0 ? market.draw() : sent % subjects);
      const std::string tick = std::to_string(steady::now().time_since_epoch() / 1ns);
      const unsigned flags = left > 1 ? WIREBIRD_MORE : 0;
      while (nats.publish({subject, tick}, flags) != WIREBIRD_OK) nats.check(nats.flush(timeout));
    }
  }
  nats.check(nats.flush(timeout));
  nats.check(nats.publish({"done", "!"}));
  nats.check(nats.flush(timeout));
  say(R"({"ticks": )" + std::to_string(sent) + "}");
}

/// Notes the age of each tick when the work on it begins.
class screen {
 public:
  explicit screen(std::chrono::milliseconds length) : length_(length) {}

  [[nodiscard]] bool wants_more() const { return !end_ || steady::now() < *end_; }

  void show(std::string_view tick) {
    const steady::time_point now = steady::now();
    if (!end_) end_ = now + length_;
    note_age(ages_, tick, now);
    while (steady::now() < now + work_per_message) continue;
  }

  void report() const { say(R"({"ages_us": [)" + ages_ + "]}"); }

 private:
  std::chrono::milliseconds length_;
  std::optional<steady::time_point> end_;
  std::string ages_;
};

void read_with_nats_c(const std::string& url, screen& to) {
  natsConnection* connection = nullptr;
  natsSubscription* prices = nullptr;
  require(natsConnection_ConnectTo(&connection, url.c_str()) == NATS_OK &&
              natsConnection_SubscribeSync(&prices, connection, "px.>") == NATS_OK &&
              natsConnection_Flush(connection) == NATS_OK,
          "subscribing");
  say("ready");
  while (to.wants_more()) {
    natsMsg* tick = nullptr;
    const natsStatus status = natsSubscription_NextMsg(&tick, prices, timeout.count());
    if (status == NATS_SLOW_CONSUMER) continue;  // the library has dropped messages itself
    require(status == NATS_OK, "reading");
    to.show({natsMsg_GetData(tick), static_cast<std::size_t>(natsMsg_GetDataLength(tick))});
    natsMsg_Destroy(tick);
  }
  natsSubscription_Destroy(prices);
  natsConnection_Destroy(connection);
}

void read_with_libwirebird(const std::string& url, screen& to) {
  wirebird::connection nats(url.c_str());
  nats.subscribe("px.>");
  nats.check(nats.flush(timeout));
  say("ready");
  for (wirebird::message tick; to.wants_more(); to.show(tick.payload()))
    nats.check(nats.next(tick, timeout));
}

std::string subscriptions_to(skewed_market& market, long watched) {
  std::set<unsigned> chosen;
  while (std::ssize(chosen) < watched) chosen.insert(market.draw());
  std::string text = watched == 0 ? "SUB px.> 1\r\n" : "";
  for (const unsigned each : chosen)
    text += "SUB px." + std::to_string(each) + " " + std::to_string(each) + "\r\n";
  return text;
}

int subscribed_socket(std::uint16_t port, const std::string& subscriptions) {
  const int descriptor = socket(AF_INET, SOCK_STREAM, 0);
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(port);
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  require(connect(descriptor, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0,
          "connecting");
  const std::string login =
      "CONNECT {\"verbose\":false}\r\n" + subscriptions + "SUB done d\r\nPING\r\n";
  require(write(descriptor, login.data(), login.size()) == std::ssize(login), "subscribing");
  std::string received;
  for (std::string piece(4096, ' '); received.find("PONG\r\n") == std::string::npos;) {
    const ssize_t size = read(descriptor, piece.data(), piece.size());
    require(size > 0, "subscribing");
    received.append(piece, 0, static_cast<std::size_t>(size));
  }
  return descriptor;
}

/// Notes the age of the tick at each `sample_bytes` of all input.
void sample_ages(std::string_view text, std::size_t& skipped, std::string& ages_us) {
  constexpr std::size_t sample_bytes = 10'007;
  for (; skipped < text.size(); skipped += sample_bytes) {
    const std::size_t line_end = text.find('\n', text.rfind('x', skipped));
    const std::size_t tick_end = text.find('\r', line_end);
    if (tick_end != std::string_view::npos)
      note_age(ages_us, text.substr(line_end + 1, tick_end - line_end - 1), steady::now());
  }
  skipped -= text.size();
}

/// Only the subject of a tick has an `x`, and only the payload of `done` has a `!`.
void read_as_crowd(std::uint16_t port, long readers, long symbols, long each_watches) {
  const int watched = epoll_create1(0);
  skewed_market market(symbols);
  for (long i = 0; i < readers; ++i) {
    epoll_event event{
        .events = EPOLLIN,
        .data = {.fd = subscribed_socket(port, subscriptions_to(market, each_watches))}};
    require(epoll_ctl(watched, EPOLL_CTL_ADD, event.data.fd, &event) == 0, "epoll_ctl");
  }
  say("ready");
  std::vector<epoll_event> events(256);
  std::vector<char> input(std::size_t{1} << 18U);
  long deliveries = 0;
  std::size_t skipped = 0;
  std::string ages_us;
  for (long done = 0; done < readers;) {
    const int count = epoll_wait(watched, events.data(), static_cast<int>(events.size()),
                                 static_cast<int>(timeout.count()));
    require(count > 0, "waiting for ticks");
    for (std::size_t i = 0; i < static_cast<std::size_t>(count); ++i) {
      const ssize_t size = read(events[i].data.fd, input.data(), input.size());
      require(size > 0, "reading");
      const std::string_view text(input.data(), static_cast<std::size_t>(size));
      deliveries += std::ranges::count(text, 'x');
      sample_ages(text, skipped, ages_us);
      if (text.find('!') != std::string_view::npos) ++done;
    }
  }
  say(R"({"deliveries": )" + std::to_string(deliveries) + R"(, "ages_us": [)" + ages_us + "]}");
  pause();  // The connections stay, so that their memory can be measured.
}

void run(const std::string& port, std::string_view mode, long number, long symbols, long watched) {
  if (watched > symbols) throw std::invalid_argument("WATCHED exceeds SYMBOLS");
  const std::string url = "nats://127.0.0.1:" + port;
  if (mode == "feed") return feed(url, number * 1ms, symbols);
  if (mode == "crowd")
    return read_as_crowd(static_cast<std::uint16_t>(std::stoi(port)), number, symbols, watched);
  screen slow(number * 1ms);
  if (mode == "nats.c")
    read_with_nats_c(url, slow);
  else if (mode == "libwirebird")
    read_with_libwirebird(url, slow);
  else
    throw std::invalid_argument("there is no mode " + std::string(mode));
  slow.report();
}

}  // namespace

int main(int argc, char** argv) {
  try {
    if (argc < 4 || argc > 6)
      throw std::invalid_argument("usage: market_load PORT MODE NUMBER [SYMBOLS [WATCHED]]");
    run(argv[1], argv[2], std::stol(argv[3]), argc > 4 ? std::stol(argv[4]) : 0,
        argc > 5 ? std::stol(argv[5]) : 0);
  } catch (const std::exception& error) {
    std::fprintf(stderr, "%s\n", error.what());
    return EXIT_FAILURE;
  }
}
