// A client that turns to TLS in the middle, or does not. The input orders what a real client, an
// attacker on its wire, the session, the helper and the clock do.
#include "dataplane/base/check.hh"
#include "tests/fuzz/input.hh"
#include "tests/tls/world.hh"

#include <array>
#include <chrono>
#include <memory>
#include <string>
#include <string_view>

namespace wirebird::tls::lab {
namespace {

using namespace std::chrono_literals;

constexpr std::string_view secret = "only for the client";

const std::shared_ptr<const context>& context_of(unsigned choice) {
  static const auto all = [] {
    std::array<std::shared_ptr<const context>, 5> made;
    constexpr std::array<duration, 3> delays{0ms, 50ms, duration::max()};
    for (std::size_t i = 0; i < made.size(); ++i) {
      settings rules;
      rules.greeting_delay = delays[i % delays.size()];
      rules.allows_plain = i >= delays.size();
      made[i] = context_with(rules);
    }
    return made;
  }();
  return all[choice % all.size()];
}

class play {
 public:
  explicit play(unsigned choice) : terms_(context_of(choice / 2)), peer_(choice % 2 == 0) {}

  void act(fuzz::input& in) {
    stream::connection* const above = line_.above.over;
    switch (in.u8() % 16) {
      case 0: exchange(); break;
      case 1: listen(); break;
      case 2: send(in.u8()); break;
      case 3: under_way_ += as_text(in.bytes(in.u8())); break;
      case 4:
        if (!under_way_.empty()) under_way_[in.u16() % under_way_.size()] ^= 1;
        break;
      case 5:
        if (peer_.is_ready()) say(in.u16());
        break;
      case 6:
        if (peer_.is_ready()) under_way_ += peer_.rekey();
        break;
      case 7:
        if (peer_.is_ready()) under_way_ += peer_.leave();
        break;
      case 8: here_.help(); break;
      case 9: here_.turn(in.u8() * 10ms); break;
      case 10: line_.above.say(secret, here_.now); break;
      case 11:
        if (above != nullptr) above->pause_reading();
        break;
      case 12:
        if (above != nullptr) above->resume_reading();
        break;
      case 13:
        if (above != nullptr) above->close(here_.now);
        break;
      case 14: line_.has_fin = true; break;
      default: line_.end = stream::end_reason::peer_reset;
    }
  }

  void judge() {
    exchange();
    if (here_.around.counts.plain.value() > 0) {
      check(terms_->rules().allows_plain, "a client went on without TLS");
      check(sent_.starts_with(line_.above.heard), "clear bytes were changed");
      return;
    }
    check(said_.starts_with(line_.above.heard), "the session heard what the client has not said");
    check(seen_.find(secret) == std::string::npos, "output was sent in clear");
  }

 private:
  void say(std::size_t size) {
    const std::string text(size + 1, static_cast<char>(said_.size()));
    said_ += text;
    under_way_ += peer_.say(text);
  }

  void send(std::size_t count) {
    const std::string piece = under_way_.substr(0, count);
    under_way_.erase(0, count);
    sent_ += piece;
    line_.receive(piece);
  }

  void listen() {
    std::string bytes = line_.take(here_.now);
    seen_ += bytes;
    if (bytes.starts_with(greeting)) bytes.erase(0, greeting.size());
    under_way_ += peer_.hear(bytes);
  }

  /// One flight of the client and the answer to it.
  void exchange() {
    listen();
    send(under_way_.size());
    for (int i = 0; i < 5; ++i) {
      here_.turn();
      here_.help();
    }
  }

  std::shared_ptr<const context> terms_;
  client peer_;
  world here_{terms_};
  line& line_ = here_.connect();
  std::string said_;       ///< by the client, within TLS
  std::string under_way_;  ///< to the server
  std::string sent_;       ///< and arrived there
  std::string seen_;       ///< on the wire from the server
};

}  // namespace
}  // namespace wirebird::tls::lab

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  wirebird::fuzz::input in(data, size);
  wirebird::tls::lab::play one(in.u8());
  while (!in.empty()) one.act(in);
  one.judge();
  return 0;
}
