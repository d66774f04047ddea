// Peers that send anything, in any pieces, and may never read; beside them, one that behaves.
#include "tests/broker/route/route_peers.hh"
#include "tests/support/seeds.hh"

#include <algorithm>
#include <array>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace wirebird::broker {
namespace {

class hostile_peers : public route {
 protected:
  void begin(std::uint64_t seed) { choices_ = random(seed); }

  void step() {
    if (peers_.size() < 4) peers_.push_back(std::make_unique<client>(join()));
    client& one = *peers_[choices_.below(peers_.size())];
    switch (choices_.below(12)) {
      case 0: one.on_wire().stalled = !one.on_wire().stalled; break;
      case 1: one.on_wire().reset(); break;
      case 2: around.advance(std::chrono::milliseconds(choices_.below(3000))); break;
      case 3: subscribe(); break;
      default: send(one, operation());
    }
    std::erase_if(peers_, [](const auto& each) {
      if (each->is_open()) return false;
      each->on_wire().reset();  // a transport gives up at some time, too
      return true;
    });
  }

 private:
  template <std::size_t Count>
  std::string any_of(const std::array<std::string_view, Count>& words) {
    return std::string(words[choices_.below(Count)]);
  }
  std::string word() {
    constexpr std::array<std::string_view, 22> words{
        "$G", "$G", "$G", "$SYS", "X", "a",  "a.b", "*",  ">",           "a..b", "q",
        "|",  "+",  "0",  "1",    "5", "-1", "7x",  "99", "99999999999", "",     "_R_.NTEST.6162"};
    if (choices_.chance(1, 40)) return std::string(choices_.below(70'000), 'l');
    return choices_.chance(1, 20) ? "$JS.ACK.S.C.1.1.1.1.0@a" : any_of(words);
  }
  /// Half of them are messages whose payload is as long as they say.
  std::string operation() {
    constexpr std::array<std::string_view, 16> verbs{
        "RS+",  "RS+",  "RS-",  "RMSG", "HMSG", "LS+", "LS-", "LMSG",
        "INFO", "PING", "PONG", "+OK",  "-ERR", "A+",  "rs+", "CONNECT"};
    if (choices_.chance(1, 2)) {
      const std::string payload(choices_.below(choices_.chance(1, 10) ? 200'000 : 20), 'p');
      const std::string groups = choices_.chance(1, 2) ? "" : "+ r q q other ";
      return "RMSG " + any_of(std::array<std::string_view, 2>{"$G", "$SYS"}) + " " +
             any_of(std::array<std::string_view, 3>{"a", "a.b", "_R_.NTEST.61"}) + " " + groups +
             std::to_string(payload.size()) + "\r\n" + payload + "\r\n";
    }
    std::string line = any_of(verbs);
    for (std::size_t i = choices_.below(7); i > 0; --i) line += " " + word();
    return line + (choices_.chance(1, 30) ? "" : "\r\n");
  }
  void send(client& to, std::string_view text) {
    const std::size_t piece_max = choices_.chance(1, 2) ? 5 + text.size() / 20 : 70'000;
    while (!text.empty()) {
      const std::size_t piece = 1 + choices_.below(piece_max);
      to.on_wire().send(text.substr(0, piece));
      text.remove_prefix(std::min(piece, text.size()));
      if (choices_.chance(1, 3)) around.settle();
    }
    if (choices_.chance(7, 8)) around.settle();
  }
  void subscribe() {
    if (readers_.size() < 5) readers_.push_back(std::make_unique<client>(around.connect_quiet()));
    client& reader = *readers_[choices_.below(readers_.size())];
    const std::string sid = std::to_string(choices_.below(9));
    reader.send(choices_.chance(1, 3)
                    ? "UNSUB " + sid + "\r\n"
                    : "SUB " + any_of(std::array<std::string_view, 3>{"a", "*", "a.*"}) +
                          (choices_.chance(1, 2) ? " q " : " ") + sid + "\r\n");
  }

  random choices_{1};
  std::vector<std::unique_ptr<client>> peers_;
  std::vector<std::unique_ptr<client>> readers_;
};

TEST_F(hostile_peers, harm_only_themselves) {
  client honest = join();
  client reader = around.connect_quiet();
  reader.send("SUB honest 1\r\n");
  honest.send("RS+ $G honest\r\n");
  const support::seed_range seeds = support::seeds_up_to(10);
  for (std::uint64_t seed = seeds.first; seed <= seeds.last; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    begin(seed);
    for (int i = 0; i < 200; ++i) step();
    for (client* each : {&honest, &reader}) each->send("PONG\r\n");
    static_cast<void>(honest.take());
    static_cast<void>(reader.take());
    ASSERT_EQ(honest.ask("RMSG $G honest 1\r\nx\r\nPING\r\n"), "PONG\r\n");
    ASSERT_EQ(reader.take(), "MSG honest 1 1\r\nx\r\n");
    reader.send("PUB honest 1\r\ny\r\n");
    ASSERT_EQ(honest.take(), "RMSG $G honest 1\r\ny\r\n");
  }
}

}  // namespace
}  // namespace wirebird::broker
