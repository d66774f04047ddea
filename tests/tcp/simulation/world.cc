#include "tests/tcp/simulation/world.hh"

#include "dataplane/tcp/limits.hh"

#include <algorithm>
#include <iostream>

namespace wirebird::tcp {

using namespace std::chrono_literals;

namespace {

constexpr std::uint16_t port = 4222;
constexpr std::uint16_t first_local_port = 40000;
constexpr duration faults_last = 10s;
constexpr duration faults_last_on_wan = 60s;
/// After the faults everything must be over by now: the longest back-off (60 s) twice, a peer that
/// is found dead (165 s), the rest.
constexpr duration time_allowed = 700s;

sim::faults some_faults(random& dice) {
  sim::faults how;
  how.loss = static_cast<unsigned>(dice.below(4) == 0 ? 0 : dice.below(100));
  how.duplication = static_cast<unsigned>(dice.below(50));
  how.reordering = static_cast<unsigned>(dice.below(200));
  how.bit_flips = static_cast<unsigned>(dice.below(30));
  how.delay = std::chrono::microseconds(10 + dice.below(2000));
  how.jitter = std::chrono::microseconds(dice.below(200));
  how.held_back = std::chrono::microseconds(dice.below(20000));
  how.in_flight_max = 20 + dice.below(500);
  return how;
}

/// The other side of an ocean: packets may be later than a round trip takes.
sim::faults some_wan_faults(random& dice) {
  sim::faults how = some_faults(dice);
  how.delay = std::chrono::milliseconds(1 + dice.below(300));
  how.jitter = std::chrono::microseconds(dice.chance(1, 2) ? 0 : dice.below(50000));
  how.held_back = std::chrono::microseconds(dice.below(400000));
  if (dice.chance(1, 2)) {
    how.bytes_per_second = std::uint64_t{20'000} << dice.below(10);
    how.queue_bytes = 3000 + dice.below(100'000);
  }
  if (dice.chance(1, 4)) {
    how.dark_every = std::chrono::milliseconds(100 + dice.below(10'000));
    // A cable that is mostly dark may lose every attempt to end a handshake, which rightly fails.
    how.dark_for =
        std::min<duration>(std::chrono::milliseconds(dice.below(1000)), how.dark_every / 2);
  }
  return how;
}

options some_options(random& dice) {
  options settings;
  settings.receive_buffer_bytes = static_cast<std::uint32_t>(4096 << dice.below(7));
  settings.time_wait = 200s;  // longer than any back-off here lasts
  settings.rto_min = std::chrono::milliseconds(dice.chance(1, 2) ? 200 : 20);
  settings.half_open_max = dice.chance(1, 4) ? 0 : 64;
  settings.connections_max = settings.time_wait_max = 64;  // large tables take long to set up
  if (dice.chance(1, 4)) settings.keepalive_idle = 1s;
  settings.steady_timeouts = dice.chance(1, 2) ? 10 : 0;
  return settings;
}

void trace(unsigned from, const datagram& packet, duration at) {
  const segment what = parse(packet.payload.bytes()).value();
  std::cout << at / 1ms << " ms " << (from == 0 ? what.source_port : what.destination_port)
            << (from == 0 ? " > " : " < ");
  for (unsigned bit = 0; bit < 5; ++bit)
    if ((what.flags >> bit & 1) != 0) std::cout << "FSRP."[bit];
  std::cout << ' ' << what.seq.value << '+' << what.payload_bytes << " ack=" << what.ack.value
            << " win=" << what.window;
  if (what.stamps) std::cout << " ts=" << what.stamps->value << ':' << what.stamps->echo;
  for (unsigned i = 0; i < what.sack_count; ++i)
    std::cout << " sack=" << what.sack[i].begin.value << '-' << what.sack[i].end.value;
  std::cout << '\n';
}

}  // namespace

endpoint world::address_of(unsigned side) const {
  ip_address address = ip_address::from_v4(0x0a000001 + side);
  if (is_v6_) address.octets[0] = 0xfd;
  return {address, port};
}

world::plan world::some_plan(random& dice, sabotage how) {
  plan made;
  made.is_hostile = dice.chance(1, 2) || how == sabotage::exact_resets;
  made.rounds_left = static_cast<unsigned>(dice.below(3));
  // A restart explains nearly everything, so sabotage goes without.
  made.restarts_left = dice.chance(1, 4) && how == sabotage::none ? 1 : 0;
  made.pairs = 1 + dice.below(4);
  for (std::size_t& each : made.lengths) each = 1 + dice.below(dice.chance(1, 3) ? 200000 : 3000);
  return made;
}

world::world(std::uint64_t seed, sabotage how, simulation_totals& totals)
    : dice_(seed),
      totals_(totals),
      is_v6_(seed % 4 == 3),
      is_wan_(dice_.chance(1, 3)),
      cable_(seed + 1, is_wan_ ? some_wan_faults(dice_) : some_faults(dice_)),
      settings_(some_options(dice_)),
      attacker_(seed + 2),
      saboteur_(how) {
  for (unsigned side = 0; side < 2; ++side) {
    cable_.side(side).set_mtu(dice_.chance(1, 2) ? 1500 : least_mtu());
    make_host(side);
  }
  cable_.set_gate([this](unsigned from, const datagram& packet, instant now) {
    return gate(from, packet, now);
  });
  plan_ = some_plan(dice_, how);
  if (dice_.chance(1, 2)) grow_old();
}

// To where the sequence numbers or the timestamps of one side pass 2^31 or 2^32 while it plays.
void world::grow_old() {
  const auto side = static_cast<unsigned>(dice_.below(2));
  tcp::four_tuple tuple{address_of(side), address_of(1 - side)};
  (side == 0 ? tuple.local : tuple.remote).port = first_local_port;
  const isn_source source(hosts_[side]->secret);
  const std::uint32_t wrap = dice_.chance(1, 2) ? 0 : 1U << 31;
  if (dice_.chance(1, 2)) {
    const std::uint32_t wanted =
        wrap - static_cast<std::uint32_t>(dice_.below(plan_.lengths[side] + 2));
    clock_.advance((wanted - source.initial(tuple, clock_.now()).value) * 4us);
  } else {
    const std::uint32_t wanted = wrap - static_cast<std::uint32_t>(dice_.below(10000));
    clock_.advance((wanted - timestamp_at(source.timestamp_offset(tuple), clock_.now())) * 1ms);
  }
  began_ = clock_.now();
}

void world::make_host(unsigned side) {
  hosts_[side] = std::make_unique<host>(clock_, cable_.side(side), settings_, dice_.next(),
                                        300 + dice_.below(1000));
  if (side == 0) return;
  hosts_[1]->accepts = [this](const endpoint& remote) { return answer(remote); };
  if (!hosts_[1]->tcp->listen({ip_address{}, port}, *hosts_[1])) note("cannot listen");
}

// All pairs say the same, so it does not matter which talker a connection meets.
std::unique_ptr<talker> world::answer(const endpoint& remote) {
  auto made = std::make_unique<talker>(dice_.next(), plan_.lengths[1], plan_.lengths[0], 1U);
  if (broken_.count(remote.port) != 0) made->may_break();
  return made;
}

void world::connect(std::uint16_t local_port) {
  endpoint from = address_of(0);
  from.port = local_port;
  // The SYN leaves at once, and is to be seen.
  const auto before = rules_.find(local_port);
  const sim::segment_rules kept = before != rules_.end() ? before->second : sim::segment_rules({});
  rules_.insert_or_assign(local_port, sim::segment_rules({from, address_of(1)}));
  auto mine = std::make_unique<talker>(dice_.next(), plan_.lengths[0], plan_.lengths[1], 0U);
  stream::connection* opened = hosts_[0]->tcp->connect(from, address_of(1), *mine, clock_.now());
  if (opened == nullptr) {  // still in TIME_WAIT here
    rules_.insert_or_assign(local_port, kept);
    return;
  }
  opened->enable_keepalive(clock_.now());
  mine->attach(*opened);
  hosts_[0]->talkers.push_back(std::move(mine));
}

void world::connect_all() {
  for (std::size_t i = 0; i < plan_.pairs; ++i)
    connect(static_cast<std::uint16_t>(first_local_port + i));
}

std::string world::play() {
  play_plan();
  return verdict();
}

std::string world::live(duration length) {
  while (wrong_.empty() && clock_.now() - began_ < length) {
    is_wan_ = dice_.chance(1, 3);
    cable_.set_faults(is_wan_ ? some_wan_faults(dice_) : some_faults(dice_));
    faulty_ = true;
    plan_ = some_plan(dice_, sabotage::none);
    plan_.restarts_left = 0;  // would hide a leak
    play_plan();
    for (const auto& each : hosts_) note(each->held_when_idle());
    if (!wrong_.empty()) break;
    for (const auto& each : hosts_) each->talkers.clear();
  }
  return verdict();
}

void world::play_plan() {
  connect_all();
  const instant faults_end =
      clock_.now() + (saboteur_.how() == sabotage::endless_loss ? duration(5ms)
                      : is_wan_                                 ? faults_last_on_wan
                                                                : faults_last);
  const instant deadline = faults_end + time_allowed;
  while (clock_.now() < deadline && wrong_.empty()) {
    if (is_over(plan_.rounds_left > 0)) {
      if (plan_.rounds_left == 0) break;
      --plan_.rounds_left;
      connect_all();
    }
    if (faulty_ && clock_.now() >= faults_end) {
      faulty_ = false;
      sim::faults after;
      if (saboteur_.how() == sabotage::endless_loss) after.loss = 1000;
      cable_.set_faults(after);
      routers_.repair_path();
    }
    if (faulty_) trouble();
    step();
  }
  for (const auto& each : hosts_)
    for (const auto& one : each->talkers) note(one->verdict());
}

void world::step() {
  const instant now = clock_.now();
  for (unsigned side = 0; side < 2; ++side) {
    host& at = *hosts_[side];
    cable_.deliver(side, at.frames, now,
                   [&](datagram&& packet) { at.receive(std::move(packet), now); });
    at.iterate(now);
    for (const auto& each : at.talkers) note(each->wrong());
  }
  routers_.deliver({hosts_[0]->tcp.get(), hosts_[1]->tcp.get()}, now);
  instant next =
      std::min({cable_.next_arrival(), now + pause_of_talkers(), routers_.next_arrival()});
  for (const auto& each : hosts_) {
    next = std::min(next, each->wheel.next_deadline());
    if (each->tasks.has_work() || each->tcp->owes_segments()) next = now;
  }
  clock_.advance_to(std::max(next, now + 1us));
}

void world::trouble() {
  if (plan_.is_hostile && dice_.chance(1, 5)) attack();
  if (dice_.chance(1, 300)) routers_.change_path(least_mtu());
  if (plan_.restarts_left > 0 && dice_.chance(1, 500)) {
    --plan_.restarts_left;
    restart(static_cast<unsigned>(dice_.below(2)));
  }
}

// Everything in the memory of one host is gone; the other one does not know yet.
void world::restart(unsigned side) {
  ++totals_.restarts;
  for (const auto& each : hosts_[1 - side]->talkers)
    if (!each->has_ended()) each->may_break();
  cable_.cut();
  hosts_[side]->talkers.clear();
  hosts_[side]->tcp.reset();
  note(hosts_[side]->frames.in_use() == 0 ? "" : "a stack that ended kept frames");
  make_host(side);
  for (auto& [local_port, rules] : rules_) rules = sim::segment_rules(rules.tuple());
  if (side == 0) return connect_all();  // from ports that the other end takes for connected
  // What host 0 has open goes on against a host that knows nothing of it.
  for (const auto& [local_port, rules] : rules_) broken_.insert(local_port);
  for (std::size_t i = 0; i < plan_.pairs; ++i)
    connect(static_cast<std::uint16_t>(first_local_port + 100 + i));
}

void world::attack() {
  auto chosen = rules_.begin();
  std::advance(chosen, static_cast<std::ptrdiff_t>(dice_.below(rules_.size())));
  const sim::segment_rules& rules = chosen->second;
  const auto victim = static_cast<unsigned>(dice_.below(2));
  // Until both SYNs are known, any host that guesses a port can be the peer.
  if (!rules.said_by(0).acked || !rules.said_by(1).acked) return;
  // Nothing that answers for this connection any more can be harmed by what TCP must believe.
  const bool alive = std::any_of(
      hosts_[victim]->talkers.begin(), hosts_[victim]->talkers.end(), [&](const auto& each) {
        if (each->below() == nullptr) return false;
        const endpoint& far = victim == 0 ? each->below()->local() : each->below()->remote();
        return far.port == chosen->first;
      });
  if (!alive) return;
  ++totals_.forged;
  const sim::parcel forged =
      attacker_.forge(rules, victim, saboteur_.how() == sabotage::exact_resets);
  frame packet = hosts_[victim]->frames.take();
  if (!packet) return;
  // Straight in: on the cable it would grow old, and a number beside the mark could become the
  // mark.
  const auto size = static_cast<std::uint32_t>(forged.bytes.size());
  std::copy(forged.bytes.begin(), forged.bytes.end(), packet.append(size).begin());
  hosts_[victim]->tcp->on_datagram(
      {forged.source, forged.destination, forged.protocol, std::move(packet)}, clock_.now());
  // An error about a number that is not in flight.
  const auto& target = rules.said_by(victim);
  path_error error{
      path_error::kind::too_big, rules.tuple().local, rules.tuple().remote,
      target.sent_end.value + 1000000 + static_cast<std::uint32_t>(dice_.below(1U << 30)), 68};
  if (victim == 1) std::swap(error.local, error.remote);
  if (dice_.chance(1, 2)) error.what = path_error::kind::refused;
  routers_.send(victim, error, clock_.now());
}

bool world::gate(unsigned from, const datagram& packet, instant now) {
  ++totals_.segments;
  if (is_traced_) trace(from, packet, now - began_);
  last_segment_at_ = now;
  if (from == 0 && saboteur_.how() != sabotage::none)
    saboteur_.tamper(const_cast<datagram&>(packet), totals_.segments, *hosts_[0]);
  const auto what = parse(packet.payload.bytes());
  const std::uint16_t key =
      what ? (from == 0 ? what->source_port : what->destination_port) : std::uint16_t{0};
  if (const auto rules = rules_.find(key); rules != rules_.end())
    note(rules->second.see(from, packet));
  if (what && from == 1 && settings_.half_open_max == 0) follow_cookies(*what, now);
  const bool is_dropped = routers_.drops(from, packet, now);
  if (is_dropped) ++totals_.too_big;
  return !is_dropped;
}

// A cookie leaves no state behind. If the peer's first segment does not arrive during the silence
// that follows the last cookie, any later segment gets a reset, like that of a stale client.
void world::follow_cookies(const segment& answer, instant now) {
  const std::uint16_t peer = answer.destination_port;
  if (answer.has(flag::syn)) {
    last_cookie_at_ = now;
    with_only_a_cookie_.insert(peer);
  } else if (!answer.has(flag::rst)) {
    with_only_a_cookie_.erase(peer);
  } else if (with_only_a_cookie_.contains(peer) &&
             now - last_cookie_at_ >= limits::cookie_silence_max) {
    broken_.insert(peer);
    for (const auto& each : hosts_[0]->talkers)
      if (each->below() != nullptr && each->below()->local().port == peer) each->may_break();
  }
}

void world::note(const std::string& wrong) {
  if (wrong_.empty()) wrong_ = wrong;
}

/// The applications act often while segments flow, and seldom while TCP backs off.
duration world::pause_of_talkers() {
  bool all_ended = true;
  for (const auto& each : hosts_)
    for (const auto& one : each->talkers) all_ended = all_ended && one->has_ended();
  if (all_ended) return 10s;
  if (clock_.now() - last_segment_at_ > 1s) return 50ms;
  return std::chrono::microseconds(100 + dice_.below(3000));
}

bool world::is_over(bool for_this_round) const {
  for (const auto& each : hosts_) {
    if (each->tcp->connections() != 0) return false;
    // The next round comes from the same ports, while the other end may be in TIME_WAIT.
    if (!for_this_round && each->tcp->time_waits() != 0) return false;
    for (const auto& one : each->talkers)
      if (!one->has_ended()) return false;
  }
  return cable_.next_arrival() == never && routers_.next_arrival() == never;
}

std::string world::verdict() {
  add_totals();
  if (!wrong_.empty()) return wrong_;
  for (const auto& each : hosts_)
    if (const std::string what = each->leftovers(); !what.empty()) return what;
  return "";
}

void world::add_totals() {
  totals_.simulated_seconds += static_cast<std::uint64_t>((clock_.now() - began_) / 1s);
  for (const auto& each : hosts_) {
    const counters& counts = each->tcp->counts();
    totals_.timeouts += counts.timeouts.value();
    totals_.fast_retransmits += counts.fast_retransmits.value();
    totals_.challenges += counts.challenge_acks.value();
    totals_.paws += counts.paws_dropped.value();
    totals_.cookies += counts.syn_cookies_accepted.value();
    totals_.path_mtu_lowered += counts.path_mtu_lowered.value();
    totals_.time_wait_reused += counts.time_wait_reused.value();
    totals_.cut += each->cutter.large;
    totals_.joined += each->joiner.joined;
  }
}

}  // namespace wirebird::tcp
