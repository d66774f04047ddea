// A small trading desk that needs nothing but libwirebird. README.md describes its programs.
//
//   c++ desk.cc -o desk $(pkg-config --cflags --libs wirebird)
//   ./desk setup|feed|strategy|gateway|journal URLS
#include <chrono>
#include <cstdint>
#include <iostream>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include <sys/epoll.h>
#include <sys/timerfd.h>
#include <unistd.h>
#include <wirebird.hh>

namespace {

using namespace std::chrono_literals;
using wirebird::connection;
using wirebird::message;

constexpr std::uint64_t orders_wanted = 200;
constexpr int limit_price = 103;

/// Returns the next message or event. The end of the client and of a consumer are errors.
wirebird_status take(connection& nats, message& into, connection::timeout limit) {
  const wirebird_status status = nats.next(into, limit);
  if (status == WIREBIRD_CLOSED || status == WIREBIRD_STOPPED) nats.check(status);
  return status;
}

/// Managing streams is a plain request, whose outcome has JetStream's error.
void setup(connection& nats) {
  for (const auto& [call, body] :
       {std::pair{"STREAM.CREATE.FILLS", R"({"name":"FILLS","subjects":["fills.*"]})"},
        {"CONSUMER.CREATE.FILLS.journal",
         R"({"stream_name":"FILLS","config":{"durable_name":"journal",
                "ack_policy":"explicit","ack_wait":2000000000,"max_ack_pending":1}})"},
        {"STREAM.CREATE.KV_positions",
         R"({"name":"KV_positions","subjects":["$KV.positions.>"],
                "max_msgs_per_subject":1,"allow_direct":true})"}}) {
    nats.check(nats.start_request({std::string("$JS.API.") + call, body}, {0, 30s}));
    for (message reply; take(nats, reply, connection::forever) != WIREBIRD_OUTCOME;) {
    }
    if (nats.outcome().status != WIREBIRD_OK)
      throw wirebird::error(nats.outcome().status, nats.outcome().reason);
  }
}

void feed(connection& nats) {
  message none;
  for (unsigned tick = 0;; ++tick) {
    // A price that cannot be sent during a reconnect is obsolete afterwards.
    static_cast<void>(nats.publish({"prices.ACME", std::to_string(100 + tick * 7 % 10)}));
    take(nats, none, 5ms);
  }
}

/// Buys one share at each low price. The number of an order is its tag, and it is repeated until it
/// has an answer, so its header lets the gateway recognise a repetition.
void strategy(connection& nats) {
  const int events = epoll_create1(0), retry_timer = timerfd_create(CLOCK_MONOTONIC, TFD_NONBLOCK);
  const itimerspec every_100_ms{{0, 100'000'000}, {0, 100'000'000}};
  timerfd_settime(retry_timer, 0, &every_100_ms, nullptr);
  epoll_event event{EPOLLIN, {}};
  for (const int each : {nats.prepare_wait(), retry_timer})
    epoll_ctl(events, EPOLL_CTL_ADD, each, &event);

  std::set<std::uint64_t> to_repeat;
  const auto send_order = [&](std::uint64_t number) {
    const wirebird::header_block headers{{"Order", std::to_string(number)}};
    if (nats.start_request({"orders.ACME", "buy 1", {}, headers}, {number, 2s}) != WIREBIRD_OK)
      to_repeat.insert(number);
  };
  nats.subscribe("prices.ACME");
  message received;
  for (std::uint64_t placed = 0, filled = 0; filled < orders_wanted;) {
    const wirebird_status status = take(nats, received, 0ms);
    if (status == WIREBIRD_OK) {
      if (placed < orders_wanted && std::stoi(std::string(received.payload())) < limit_price)
        send_order(++placed);
    } else if (status == WIREBIRD_OUTCOME) {
      const wirebird_outcome& order = nats.outcome();
      if (order.status == WIREBIRD_DENIED) throw wirebird::error(order.status, order.reason);
      if (order.status == WIREBIRD_OK)
        ++filled;
      else
        to_repeat.insert(order.tag);
    } else if (status == WIREBIRD_RECONNECTED) {
      std::cout << "connected through " << nats.info().transport_name << std::endl;
    } else if (status == WIREBIRD_TIMEOUT) {
      nats.prepare_wait();
      epoll_wait(events, &event, 1, -1);
      if (std::uint64_t ticks = 0; read(retry_timer, &ticks, sizeof ticks) > 0)
        for (const std::uint64_t each : std::exchange(to_repeat, {})) send_order(each);
    }
  }
  std::cout << orders_wanted << " orders are filled" << std::endl;
}

/// Answers an order when its fill is stored. The stream stores a repeated order only once.
void gateway(connection& nats) {
  const wirebird::header_block unavailable{{"Nats-Service-Error", "the fill was not stored"},
                                           {"Nats-Service-Error-Code", "503"}};
  std::map<std::uint64_t, std::string> reply_subjects;  // by tag
  nats.subscribe("orders.ACME", "gateways");
  message received;
  for (std::uint64_t tag = 0;;) {
    const wirebird_status status = take(nats, received, connection::forever);
    if (status == WIREBIRD_OK &&
        nats.stream_publish({"fills.ACME", received.payload()}, {received.header("Order")},
                            {++tag, 1500ms}) == WIREBIRD_OK)
      reply_subjects[tag] = received.reply();
    if (status != WIREBIRD_OUTCOME) continue;
    const std::string to = reply_subjects.extract(nats.outcome().tag).mapped();
    static_cast<void>(nats.publish(nats.outcome().status == WIREBIRD_OK
                                       ? message(to, "filled")
                                       : message(to, "", {}, unavailable)));
  }
}

/// Keeps the position in a bucket. Each fill is one share, so that is the fill's sequence. A fill
/// is acknowledged only when the bucket has it, and otherwise comes again.
void journal(connection& nats) {
  std::map<std::uint64_t, std::string> ack_subjects;  // by tag
  nats.consume("FILLS", "journal", 16);
  message received;
  for (std::uint64_t tag = 0;;) {
    const wirebird_status status = take(nats, received, connection::forever);
    if (status == WIREBIRD_OK &&
        nats.bucket_put("positions", "ACME", std::to_string(received.delivery().value().sequence),
                        {++tag, 1500ms}) == WIREBIRD_OK)
      ack_subjects[tag] = received.reply();
    if (status != WIREBIRD_OUTCOME) continue;
    const std::string to = ack_subjects.extract(nats.outcome().tag).mapped();
    if (nats.outcome().status == WIREBIRD_OK) static_cast<void>(nats.ack({{}, {}, to}));
  }
}

}  // namespace

int main(int argc, char** argv) {
  const std::map<std::string_view, void (*)(connection&)> programs{{"setup", setup},
                                                                   {"feed", feed},
                                                                   {"strategy", strategy},
                                                                   {"gateway", gateway},
                                                                   {"journal", journal}};
  if (argc != 3 || programs.count(argv[1]) == 0) {
    std::cerr << "usage: desk setup|feed|strategy|gateway|journal URLS\n";
    return 2;
  }
  try {
    connection nats;
    // The others may start before the server.
    if (argv[1] != std::string_view("setup")) nats.set("background-connect", "true");
    nats.set("connection-name", argv[1]);
    nats.connect(argv[2]);
    programs.at(argv[1])(nats);
  } catch (const std::exception& why) {
    std::cerr << "desk: " << why.what() << '\n';
    return 1;
  }
}
