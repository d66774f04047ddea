#include "tests/faults/clients/crowd.hh"
#include "tests/faults/control_plane.hh"
#include "tests/faults/scenarios.hh"

#include <algorithm>
#include <array>
#include <random>
#include <string>
#include <string_view>

namespace wirebird::faults {

namespace {

constexpr std::size_t attackers = 20;

std::uint16_t route_port() {
  static const std::uint16_t port = support::free_port();
  return port;
}

std::string configuration_s17(run_size size) {
  return with_monitoring(size) + "cluster { name: c, port: " + std::to_string(route_port()) +
         " }\n";
}

/// INFO of a server that cannot be dialled.
std::string info(const std::string& id, const std::string& more = "") {
  return "INFO {\"server_id\":\"" + id + "\",\"server_name\":\"" + id +
         R"(","proto":2,"host":"127.0.0.1","port":1,"headers":true,"cluster":"c")" + more +
         "} \r\n";
}

std::string greeting(const std::string& id) {
  return "CONNECT {\"name\":\"" + id + "\",\"cluster\":\"c\",\"headers\":true}\r\n" + info(id);
}

/// URLs that lead nowhere, as a field of INFO.
std::string urls(std::size_t count) {
  std::string text = ",\"connect_urls\":[";
  for (std::size_t i = 0; i < count; ++i)
    text += (i == 0 ? "\"192.0.2." : ",\"192.0.2.") + std::to_string(i % 256) + ":" +
            std::to_string(1024 + i) + "\"";
  return text + "]";
}

/// What a registered peer says next; most of it is not what the protocol wants.
std::string attack(std::mt19937_64& dice, const std::string& id) {
  const std::string number = std::to_string(dice() % 1000);
  const auto rmsg = [&](const std::string& size) {
    return "RMSG $G hostile." + number + " " + size + "\r\nhi\r\n";
  };
  switch (dice() % 20) {
    case 0: return info(id);
    case 1: return info(id, urls(10'000));
    case 2: return info(id + "-" + number, ",\"ip\":\"nats-route://127.0.0.1:1/\"" + urls(100));
    case 3: return "INFO {\"server_id\":\"" + std::string(1'000'000, 'N') + "\"}\r\n";
    case 4: return greeting(id);
    case 5: return rmsg("1");
    case 6: return rmsg("3");
    case 7: return rmsg("99999999999999999999");
    case 8: return rmsg("2147483647");
    case 9: return "HMSG $G hostile 9 2\r\nhi\r\n";
    case 10: return "RS+ $G hostile." + number + " q " + std::to_string(dice()) + "\r\n";
    case 11: return "RS- $G hostile." + number + "\r\n";
    case 12: return "RS+ $G hostile.." + number + "\r\nRS+ $G \xff\x01" + number + "\r\n";
    case 13: return "RS+ $G " + std::string(40'000, 'l') + "\r\n";
    case 14: return "RMSG " + std::string(dice() % 8, ' ') + number + " +\r\n";
    case 15: return std::string(dice() % 64, static_cast<char>(dice())) + "\r\n";
    default:
      return "RS+ OTHER" + number + " a\r\nRMSG OTHER" + number + " a 2\r\nhi\r\nRS+ $G hostile." +
             number + "\r\n" + rmsg("2");
  }
}

bool has(const crowd::member& one, std::string_view text) {
  return one.received.find(text) != std::string::npos;
}

/// Servers join, misbehave until each has been closed or has said its share, and vanish.
void visit(stage& on, std::mt19937_64& dice, std::size_t& closed) {
  constexpr int sayings = 30;
  crowd peers(on.broker().host(), route_port());
  peers.join(attackers);
  std::array<std::string, attackers> ids;
  for (std::size_t i = 0; i < attackers; ++i) {
    ids[i] = "NBAD" + std::to_string(dice());
    // Some want every message and read none.
    const bool is_deaf = i % 4 == 0;
    peers.say(i, greeting(ids[i]) + (is_deaf ? "RS+ $G >\r\n" : "RS+ $G hostile.>\r\n"));
    peers.set_reading(i, !is_deaf);
  }
  for (int saying = 0; saying < sayings; ++saying) {
    for (std::size_t i = 0; i < attackers; ++i)
      if (peers.members()[i].ended_at == 0) peers.say(i, attack(dice, ids[i]));
    peers.drive_for(milliseconds(1));
  }
  closed += peers.ended();
}

/// A client of its own asks what the hostile servers have left behind.
void judge_rest(stage& on) {
  const auto answer = [&on] {
    crowd client(on.broker().host(), on.broker().port());
    client.join(1);
    client.say(0,
               "CONNECT {\"verbose\":false,\"headers\":true,\"no_responders\":true}\r\n"
               "SUB in 1\r\nPUB hostile.1 in 0\r\n\r\nPING\r\n");
    static_cast<void>(
        client.drive([&] { return has(client.members()[0], "PONG\r\n"); }, support::patience));
    return client.members()[0].received;
  };
  std::string last;
  on.judge().expect(support::eventually([&] {
                      last = answer();
                      return last.find(" 503") != std::string::npos;
                    }),
                    "nothing is left of their interest");
  on.judge().expect(last.find("192.0.2.") == std::string::npos, "nor of their URLs");
}

void run_s17(stage& on) {
  std::mt19937_64 dice(on.seed());
  crowd good(on.broker().host(), route_port());
  good.join(1);
  good.say(0, greeting("NGOOD") + "RS+ $G good\r\n");
  const support::deadline end(on.repeat_time(seconds(2)));
  std::size_t closed = 0;
  std::size_t visits = 0;
  for (; !end.passed(); ++visits) {
    visit(on, dice, closed);
    good.say(0, "PONG\r\n");
    good.drive_for(milliseconds(1));
    // The broker announces each hostile server here, and a crowd keeps only 1 MiB of input.
    good.members()[0].received.clear();
  }
  on.judge().figure("the other server received " +
                    std::to_string(good.members()[0].received_bytes) + " bytes meanwhile");
  on.judge().figure(std::to_string(visits * attackers) + " hostile servers, of which " +
                    std::to_string(closed) + " were closed");
  on.judge().expect(closed > 0, "hostile routes are closed");
  judge_rest(on);

  crowd client(on.broker().host(), on.broker().port());
  client.join(1);
  client.say(0, "CONNECT {\"verbose\":false}\r\nPUB good 2\r\nhi\r\n");
  static_cast<void>(client.drive([] { return false; }, milliseconds(1)));
  on.judge().expect(good.drive([&] { return has(good.members()[0], "RMSG $G good 2\r\nhi\r\n"); },
                               support::patience),
                    "the route of another server goes on");
  good.say(0, info("NGOOD", ",\"ldm\":true"));
  good.drive_for(milliseconds(10));
}

}  // namespace

const scenario s17_hostile_route{
    .name = "S17",
    .title = "servers that join the cluster and say what no server says",
    .configuration = configuration_s17,
    .run = run_s17,
};

}  // namespace wirebird::faults
