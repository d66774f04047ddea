#pragma once

#include "tests/sim/segment_rules.hh"
#include "tests/sim/wire.hh"
#include "tests/tcp/simulation/attacker.hh"
#include "tests/tcp/simulation/routers.hh"
#include "tests/tcp/simulation/saboteur.hh"
#include "tests/tcp/simulation/simulation.hh"

#include <array>
#include <cstdlib>
#include <map>
#include <set>
#include <utility>

namespace wirebird::tcp {

/// Two hosts and the cable, a short or a very long one; plays until all is over or time is up. For
/// the first ten seconds, or the first minute, the cable loses, repeats, reorders and damages, its
/// MTU changes, forged segments arrive, and a host may restart; then everything must end in bounded
/// time with nothing left. In half of the worlds numbers or clocks are about to wrap; a quarter
/// speak IPv6.
class world {
 public:
  world(std::uint64_t seed, sabotage, simulation_totals&);
  /// returns: what went wrong, empty if nothing.
  [[nodiscard]] std::string play();
  /// The same with one plan after the other on the same two stacks, for at least `length`.
  [[nodiscard]] std::string live(duration length);

 private:
  /// What happens in this world.
  struct plan {
    bool is_hostile = false;  ///< forged segments arrive
    unsigned rounds_left = 0;
    unsigned restarts_left = 0;
    std::size_t pairs = 0;                 ///< connections at the same time
    std::array<std::size_t, 2> lengths{};  ///< bytes that each side sends
  };
  [[nodiscard]] static plan some_plan(random&, sabotage);
  [[nodiscard]] endpoint address_of(unsigned side) const;
  [[nodiscard]] std::uint32_t least_mtu() const { return is_v6_ ? 1280 : 576; }
  void make_host(unsigned side);
  void grow_old();
  void connect(std::uint16_t local_port);
  void connect_all();
  void play_plan();
  void step();
  /// A turn of whatever goes wrong while faults last.
  void trouble();
  void restart(unsigned side);
  void attack();
  [[nodiscard]] std::unique_ptr<talker> answer(const endpoint& remote);
  /// Every datagram on its way to the cable. returns: false when it is lost.
  [[nodiscard]] bool gate(unsigned from, const datagram&, instant now);
  void follow_cookies(const segment& answer, instant now);
  void note(const std::string& wrong);
  [[nodiscard]] duration pause_of_talkers();
  [[nodiscard]] bool is_over(bool for_this_round) const;
  [[nodiscard]] std::string verdict();
  void add_totals();

  random dice_;
  simulation_totals& totals_;
  sim::clock clock_;
  instant began_ = sim::clock::start;
  instant last_segment_at_{};
  std::set<std::uint16_t> with_only_a_cookie_;  ///< the ports of such peers
  instant last_cookie_at_{};
  bool is_traced_ = std::getenv("WIREBIRD_TRACE") != nullptr;  ///< prints each segment
  bool is_v6_;
  bool is_wan_;
  sim::wire cable_;
  options settings_;
  attacker attacker_;
  routers routers_{dice_};
  std::array<std::unique_ptr<host>, 2> hosts_;
  saboteur saboteur_;                                  ///< may keep a frame of a host
  std::map<std::uint16_t, sim::segment_rules> rules_;  ///< by host 0's port
  std::set<std::uint16_t> broken_;  ///< ports whose connections host 1 has forgotten
  bool faulty_ = true;
  plan plan_;
  std::string wrong_;
};

}  // namespace wirebird::tcp
