// What perf/run instructions counts of TCP: one stack, one connection with timestamps and SACK, and
// a peer whose segments are made outside of the count.
//
//   segment_path             prints the workloads, each behind its number of segments
//   segment_path WORKLOAD    plays it; with `set-up` behind it, only what comes before
#include "dataplane/base/plain_frame_pool.hh"
#include "dataplane/tcp/limits.hh"
#include "dataplane/tcp/segments/segment_checksum.hh"
#include "dataplane/tcp/stack.hh"
#include "perf/counts/stepping_clock.hh"

#include <chrono>
#include <cstdint>
#include <iostream>
#include <string_view>
#include <utility>
#include <vector>

namespace wirebird::tcp {

class segment_path final : datagram_sink, stream::acceptor, stream::handler {
 public:
  static constexpr std::uint32_t full = 1448;

  explicit segment_path(const port_capabilities& card)
      : offloads_(card.fills_checksums),
        stack_(options{}, frames_, memory_, *this, wheel_, siphash_key{1, 2}, dice, card, tasks_) {
    check(stack_.listen(here_, *this), "cannot listen");
    segment syn = next();
    syn.flags = flag::syn;
    syn.mss = 1460;
    syn.window_scale = 7;
    syn.sack_permitted = true;
    arrive(syn, 0);
    turn();
    seq = seq + 1;
    acknowledged = received;
    arrive(next(), 0);
    turn();
    check(open_ != nullptr, "no connection");
  }

  /// The peer's next segment in order.
  [[nodiscard]] segment next() const {
    segment made;
    made.source_port = peer_.port;
    made.destination_port = here_.port;
    made.seq = seq;
    made.ack = acknowledged;
    made.flags = flag::ack;
    made.window = 65535;
    made.stamps = timestamps{1, echo_};
    return made;
  }
  /// For the next turn, with `size` bytes of text.
  void arrive(const segment& what, std::uint32_t size) {
    datagram packet{peer_.address, here_.address, ip_protocol::tcp, frames_.take()};
    emit(what, packet.payload.append(emitted_bytes(what)));
    for (std::uint8_t& each : packet.payload.append(size)) each = 'x';
    fill_checksum(packet, false);
    packet.payload.marks().checksums_verified = offloads_;
    in_.push_back(std::move(packet));
  }
  void write(std::size_t size) {
    check(open_->output().append_copy(std::vector<std::uint8_t>(size)), "no memory");
    has_written_ = true;
  }
  void turn() {
    now_ += std::chrono::microseconds(20);
    measured_iteration();
    in_.clear();
    for (const datagram& each : out_) {
      const segment sent = *parse(each.payload.bytes());
      const sequence end = sent.seq + sent.length() + each.payload.attached_bytes();
      received = sent.has(flag::syn) ? end : later(received, end);
      echo_ = sent.stamps->value;
    }
    out_.clear();
  }
  /// All that is counted.
  [[gnu::noinline]] void measured_iteration() {
    tasks_.begin(now_);
    for (datagram& each : in_) stack_.on_datagram(std::move(each), now_);
    tasks_.run([] {});
    if (std::exchange(has_written_, false)) open_->flush(now_);
    stack_.flush(now_);
  }

  random dice{1};
  sequence seq;           ///< the peer's next byte
  sequence received;      ///< one past what the stack has sent
  sequence acknowledged;  ///< of that

 private:
  void output(datagram&& packet, instant) override { out_.push_back(std::move(packet)); }
  [[nodiscard]] std::size_t room() const noexcept override { return 1024; }
  [[nodiscard]] std::uint32_t mtu() const noexcept override { return 1500; }
  stream::handler* on_accepted(stream::connection& accepted, instant) override {
    open_ = &accepted;
    return this;
  }
  void on_bytes(slice_queue& unread, instant) override { unread.consume(unread.size()); }
  void on_end_of_stream(instant) override {}
  void on_progress(instant) override {}
  void on_ended(stream::end_reason, instant) override { check(false, "the connection ended"); }

  endpoint here_{ip_address::from_v4(0x0a000001), 4222};
  endpoint peer_{ip_address::from_v4(0x0a000002), 50000};
  bench::stepping_clock clock_;
  stream::scheduler tasks_{clock_};
  instant now_{std::chrono::hours(1)};
  plain_frame_pool frames_{1024};
  arena memory_{std::size_t{64} << 20};
  timer_wheel wheel_{now_};
  bool offloads_;
  stack stack_;
  stream::connection* open_ = nullptr;
  std::vector<datagram> in_;
  std::vector<datagram> out_;
  std::uint32_t echo_ = 0;
  bool has_written_ = false;
};

namespace {

struct workload {
  std::string_view name;
  void (*prepare_turn)(segment_path&, const workload&);
  std::uint32_t burst = 1;  ///< segments in a turn
  std::uint32_t size = segment_path::full;
  bool offloads = true;
  bool is_large = false;  ///< the port cuts segments
};

void text_in(segment_path& path, const workload& how) {
  for (std::uint32_t i = 0; i < how.burst; ++i) {
    path.arrive(path.next(), how.size);
    path.seq = path.seq + how.size;
  }
}

void text_out(segment_path& path, const workload& how) {
  path.acknowledged = path.received;
  path.arrive(path.next(), 0);
  path.write(how.burst * how.size);
}

/// An odd number below 2 * `places`.
std::uint32_t odd_place(segment_path& path, std::size_t places) {
  return 1 + 2 * static_cast<std::uint32_t>(path.dice.below(places));
}

void byte_among_gaps(segment_path& path, const workload&) {
  segment made = path.next();
  made.seq = made.seq + odd_place(path, limits::pieces_max);
  path.arrive(made, 1);
}

// The ACK number creeps on, so that the full scoreboard takes new records all the time.
void ack_with_holes(segment_path& path, const workload&) {
  constexpr std::uint32_t islands = limits::flight_runs_max;
  constexpr std::uint32_t step = limits::sack_island_min + 1;
  if (bytes_between(path.acknowledged, path.received) < islands * step)
    path.write(segment_path::full);
  else
    path.acknowledged = path.acknowledged + step;
  segment made = path.next();
  while (made.sack_count < 3) {
    const sequence at = made.ack + 1 + step * static_cast<std::uint32_t>(path.dice.below(islands));
    made.sack[made.sack_count++] = {at, at + limits::sack_island_min};
  }
  path.arrive(made, 0);
}

constexpr workload workloads[] = {
    {"in, 32 in a burst", text_in, 32},
    {"in, 32 in a burst, checksum by us", text_in, 32, segment_path::full, false},
    {"in, 64 B, alone", text_in, 1, 64},
    {"out, 32 in a burst", text_out, 32},
    {"out, 32 in a burst, checksum by us", text_out, 32, segment_path::full, false},
    {"out, 32 as one large segment", text_out, 32, segment_path::full, true, true},
    {"out, 64 B, alone", text_out, 1, 64},
    {"hostile: 1 B among 256 gaps, alone", byte_among_gaps},
    {"hostile: three SACK blocks that leave holes of 1 B, alone", ack_with_holes},
};
constexpr std::uint32_t segments = 2048;

void play(const workload& how, std::uint32_t count) {
  port_capabilities card;
  card.verifies_checksums = card.fills_checksums = how.offloads;
  card.sends_attached_text = how.is_large;
  segment_path path(card);
  for (std::uint32_t done = 0; done < count; done += how.burst) {
    how.prepare_turn(path, how);
    path.turn();
  }
}

}  // namespace
}  // namespace wirebird::tcp

int main(int count, char** words) {
  using namespace wirebird::tcp;
  for (const workload& each : workloads) {
    if (count == 1)
      std::cout << segments << ' ' << each.name << '\n';
    else if (each.name == words[1])
      play(each, count > 2 ? segments : 2 * segments);
  }
}
