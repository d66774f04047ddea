#include "tests/tcp/simulation/aged_pair.hh"

#include "dataplane/tcp/handshake/isn.hh"

#include <algorithm>
#include <cstring>
#include <iterator>

#include <gtest/gtest.h>

namespace wirebird::tcp {

using namespace std::chrono_literals;

namespace {

constexpr std::uint32_t period = 251;
constexpr std::uint32_t pattern_bytes = 200 * period;
constexpr std::size_t backlog_max = std::size_t{8} << 20;
constexpr endpoint addresses[2] = {{ip_address::from_v4(0x0a000001), 50000},
                                   {ip_address::from_v4(0x0a000002), 4222}};

/// A secret with which the connection's initial sequence number lies near `isn`.
siphash_key secret_for(unsigned side, std::uint32_t isn, instant now) {
  const four_tuple tuple{addresses[side], addresses[1 - side]};
  for (std::uint64_t i = 0;; ++i) {
    const siphash_key secret{i, side};
    if (isn - isn_source(secret).initial(tuple, now).value < 64 * 1024) return secret;
  }
}

}  // namespace

aged_pair::aged_pair(const std::array<std::uint32_t, 2>& isns, const sim::faults& way,
                     std::uint32_t mtu, std::uint64_t seed)
    : path(way), mtu_(mtu), dice_(seed) {
  buffer* block = memory_.take(pattern_bytes);
  for (std::uint32_t i = 0; i < pattern_bytes; ++i)
    block->bytes[i] = static_cast<std::uint8_t>(i % period);
  pattern_ = slice(*block, block->bytes, pattern_bytes);
  for (unsigned side = 0; side < 2; ++side)
    ends[side] = std::make_unique<end>(*this, side, isns[side]);
  ends[0]->below = ends[0]->tcp->connect(addresses[0], addresses[1], *ends[0], clock.now());
  play(4 * path.delay + 1ms);
}

aged_pair::~aged_pair() {
  for (auto& each : ends) each->tcp.reset();
  for (auto& each : ends) each->arriving_.clear();
}

aged_pair::end::end(aged_pair& pair, unsigned side, std::uint32_t isn)
    : wheel(std::make_unique<timer_wheel>(pair.clock.now())), pair_(pair), side_(side), dice_(1) {
  port_capabilities card;
  card.fills_checksums = true;
  options settings;  // large tables take long to set up
  settings.connections_max = settings.half_open_max = settings.time_wait_max = 64;
  datagram_sink& sink = *this;
  tcp = std::make_unique<stack>(settings, pair.frames_, pair.memory_, sink, *wheel,
                                secret_for(side, isn, pair.clock.now()), dice_, card, tasks);
  EXPECT_TRUE(tcp->listen(addresses[side], *this));
}

void aged_pair::end::output(datagram&& packet, instant now) {
  const auto what = parse(packet.payload.bytes());
  if (pair_.loses && pair_.loses(side_, *what)) return;
  packet.payload.marks() = {};
  packet.payload.marks().checksums_verified = true;
  constexpr std::uint32_t ip_header = 20;
  end& peer = *pair_.ends[1 - side_];
  const auto out =
      peer.towards_.enter(ip_header + packet.payload.size(), now, pair_.dice_, pair_.path);
  if (!out) return;
  const instant arrival = sim::passage::arrival(*out, pair_.dice_, pair_.path);
  auto& there = peer.arriving_;
  auto at = there.end();
  while (at != there.begin() && std::prev(at)->first > arrival) --at;
  there.emplace(at, arrival, std::move(packet));
}

stream::handler* aged_pair::end::on_accepted(stream::connection& accepted, instant) {
  below = &accepted;
  return this;
}

void aged_pair::end::write() {
  while (below != nullptr && below->output().end_position() < wanted &&
         below->output().size() < backlog_max) {
    const std::uint64_t at = below->output().end_position();
    const auto from = static_cast<std::uint32_t>(at % period);
    const auto size = static_cast<std::uint32_t>(
        std::min<std::uint64_t>(wanted - at, pair_.pattern_.size() - from));
    below->output().append(pair_.pattern_.part(from, size));
  }
  if (below != nullptr) below->flush(pair_.clock.now());
}

void aged_pair::end::on_bytes(slice_queue& unread, instant now) {
  while (!unread.empty()) {
    const slice& front = unread.front();
    const auto from = static_cast<std::uint32_t>(read % period);
    const std::uint32_t count = std::min(front.size(), pair_.pattern_.size() - from);
    if (std::memcmp(front.data(), pair_.pattern_.data() + from, count) != 0) is_wrong = true;
    read += count;
    unread.consume(count);
  }
  if (pair_.has_read) pair_.has_read(side_, now);
}

void aged_pair::end::on_end_of_stream(instant now) {
  below->close(now);
}

void aged_pair::end::on_ended(stream::end_reason reason, instant) {
  ended = reason;
  below = nullptr;
}

void aged_pair::step() {
  const instant now = clock.now();
  instant next = now + 15s;  // an idle connection has no timer
  for (auto& each : ends) {
    while (!each->arriving_.empty() && each->arriving_.front().first <= now) {
      datagram packet = std::move(each->arriving_.front().second);
      each->arriving_.pop_front();
      each->tcp->on_datagram(std::move(packet), now);
    }
    each->tasks.iterate(now);
    each->wheel->advance(now);
    each->tcp->flush(now);
  }
  for (auto& each : ends) {
    next = std::min(next, each->wheel->next_deadline());
    if (!each->arriving_.empty()) next = std::min(next, each->arriving_.front().first);
    if (each->tasks.has_work() || each->tcp->owes_segments()) next = now;
  }
  clock.advance_to(std::max(next, now + 1us));
}

void aged_pair::play(duration length) {
  const instant until = clock.now() + length;
  while (clock.now() < until) step();
}

std::optional<duration> aged_pair::exchange(const std::array<std::uint64_t, 2>& counts,
                                            duration longest) {
  const instant began = clock.now();
  for (unsigned side = 0; side < 2; ++side) {
    ends[side]->wanted += counts[side];
    ends[side]->write();
  }
  const auto is_done = [this] {
    return ends[0]->read == ends[1]->wanted && ends[1]->read == ends[0]->wanted;
  };
  while (!is_done() && clock.now() - began < longest) step();
  if (!is_done() || ends[0]->is_wrong || ends[1]->is_wrong) return std::nullopt;
  return clock.now() - began;
}

void aged_pair::inject(unsigned to, const segment& what) {
  frame packet = frames_.take();
  emit(what, packet.append(emitted_bytes(what)));
  packet.marks().checksums_verified = true;
  ends[to]->tcp->on_datagram(
      {addresses[1 - to].address, addresses[to].address, ip_protocol::tcp, std::move(packet)},
      clock.now());
}

void aged_pair::close() {
  if (ends[0]->below != nullptr) ends[0]->below->close(clock.now());
}

}  // namespace wirebird::tcp
