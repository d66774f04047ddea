// Many clients of perf/jetstream, each of which waits for its response: jetstream_clients URL COUNT
// connects COUNT clients. A library's threads would make them slower than the server.
//
// Each line of input is one turn: put|get CLIENTS SECONDS RATE. With a RATE of 0, each client calls
// again at once. Otherwise, idle clients make RATE calls a second together, at random times. Each
// turn prints one JSON object. The stream BENCH has the subject `bench`, and allows direct gets.
#include "perf/load/figures/percentiles.hh"
#include "perf/load/messages/frame.hh"
#include "perf/load/wire/client_set.hh"
#include "perf/load/wire/wire.hh"

#include <algorithm>
#include <deque>
#include <iostream>
#include <memory>
#include <random>
#include <string>
#include <vector>

namespace wirebird::load {

namespace {

constexpr nanoseconds response_timeout = 30 * nanoseconds_per_second;

class waiting_clients {
 public:
  waiting_clients(const server_address& server, std::size_t count)
      : clients_([this](std::size_t client, std::string_view& input) { check(client, input); }),
        asked_at_(count) {
    allow_connections(count);
    for (std::size_t i = 0; i < count; ++i)
      clients_.add(server, "SUB " + inbox_of(i) + " 1\r\n", "");
    clients_.watch();
  }

  void take_turn(bool puts, std::size_t count, double seconds, double rate) {
    puts_ = puts;
    count = std::min(count, asked_at_.size());
    idle_.clear();
    for (std::size_t i = 0; i < count; ++i) idle_.push_back(i);
    latency_->clear();
    std::exponential_distribution<double> pause(std::max(rate, 1.0) / 1e9);
    nanoseconds due = now_ns();
    const nanoseconds end = due + static_cast<nanoseconds>(seconds * 1e9);
    for (nanoseconds now = due; now < end || idle_.size() < count; now = now_ns()) {
      for (; now < end && due <= now && !idle_.empty(); idle_.pop_front()) {
        call(idle_.front());
        if (rate > 0) due += static_cast<nanoseconds>(pause(dice_));
      }
      clients_.poll(0);
      if (clients_.has_failed()) throw start_error(clients_.fault());
      if (now > end + response_timeout) throw start_error("a call has no response");
    }
    report out;
    out.add("calls", latency_->count());
    add_percentiles(out, "latency", *latency_);
    out.print_json(std::cout);
    std::cout.flush();
  }

 private:
  static std::string inbox_of(std::size_t client) { return "_INBOX." + std::to_string(client); }

  void call(std::size_t client) {
    const std::string text =
        puts_ ? "PUB bench " + inbox_of(client) + " 128\r\n" + payload_ + "\r\n"
              : "PUB $JS.API.DIRECT.GET.BENCH.bench " + inbox_of(client) + " 0\r\n\r\n";
    asked_at_[client] = now_ns();
    clients_.send(client, text);
  }
  void check(std::size_t client, std::string_view& input) {
    while (input.starts_with('M') || input.starts_with('H')) {
      const auto frame = frame_at(input);
      if (frame && frame->size == 0) return;
      const std::string_view body = frame ? frame->payload : "";
      if (puts_ ? !body.starts_with("{\"stream\"") : body != payload_)
        return clients_.fail(client, "a wrong response: " + excerpt_of(input, 300));
      input.remove_prefix(frame->size);
      latency_->record(now_ns() - asked_at_[client]);
      idle_.push_back(client);
    }
  }

  client_set clients_;
  std::vector<nanoseconds> asked_at_;
  std::deque<std::size_t> idle_;
  std::string payload_ = std::string(128, 'x');
  std::unique_ptr<histogram> latency_ = std::make_unique<histogram>();
  std::minstd_rand dice_;
  bool puts_ = true;
};

void serve_turns(const char* url, const char* count) {
  const client::server_url server = client::server_url::parse(url);
  the_wire().configure([server] { return client::connect_settings{.servers = {server}}; }, nullptr);
  waiting_clients all(address_of(server), parse_quantity(count, "COUNT"));
  std::cout << "connected\n" << std::flush;
  std::string call;
  std::size_t clients = 0;
  double seconds = 0;
  double rate = 0;
  while (std::cin >> call >> clients >> seconds >> rate)
    all.take_turn(call == "put", clients, seconds, rate);
}

}  // namespace

}  // namespace wirebird::load

int main(int count, char** words) {
  try {
    if (count != 3) throw wirebird::load::start_error("usage: jetstream_clients URL COUNT");
    wirebird::load::serve_turns(words[1], words[2]);
  } catch (const std::runtime_error& error) {
    std::cerr << "jetstream_clients: " << error.what() << '\n';
    return 1;
  }
}
