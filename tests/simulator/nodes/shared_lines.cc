#include "tests/simulator/nodes/shared_lines.hh"

#include "dataplane/broker/lanes/lane_batch.hh"

#include <array>
#include <cstring>
#include <utility>

namespace wirebird::simulator {

namespace {

std::uint64_t lines_for(std::size_t bytes) {
  constexpr std::size_t line_bytes = 64;  // on every host, so that the figures repeat
  return (bytes + line_bytes - 1) / line_bytes;
}

/// Reads the entry at `position` as byte_ring::front() would, and moves the position behind it.
byte_view take_entry(const crossing::byte_ring& ring, std::uint64_t& position) {
  const byte_view memory = ring.memory();
  for (;;) {
    const byte_view rest = memory.subspan(position % memory.size());
    std::array<std::uint32_t, 2> size_and_padding{};
    std::memcpy(size_and_padding.data(), rest.data(), sizeof size_and_padding);
    const auto [size, is_padding] = size_and_padding;
    position += is_padding != 0 ? rest.size() : sizeof size_and_padding + (size + 7) / 8 * 8;
    if (is_padding == 0) return rest.subspan(sizeof size_and_padding, size);
  }
}

/// returns: the used bytes that a record has outside the ring, with a payload that it refers to.
std::size_t detached_bytes_of(byte_view record) {
  const bool is_detached = crossing::kind_of(record) == crossing::record_kind::detached;
  if (is_detached) record = crossing::read_detached(record).record;
  if (crossing::kind_of(record) != crossing::record_kind::message)
    return is_detached ? record.size() : 0;
  broker::lane_batch batch;
  std::memcpy(&batch, record.data(), sizeof batch);
  std::size_t bytes = is_detached ? batch.bytes : 0;
  for (const slice& piece : std::span(batch.pieces, batch.piece_count)) bytes += piece.size();
  return bytes;
}

}  // namespace

shared_lines::shared_lines(crossing::mesh& mesh, duration transfer)
    : lanes_(mesh.workers() * mesh.workers()),
      transfer_(transfer),
      sender_lines_(mesh.workers(), contended_line(transfer)) {
  for (std::size_t worker = 0; worker < mesh.workers(); ++worker)
    workers_.emplace_back().peers = mesh.peers_of(worker);
}

bool shared_lines::observe_producer(const crossing::byte_ring& ring, lane_state& lane,
                                    counts& lines) {
  const std::uint64_t published = ring.arrived();
  if (lane.published == published) return false;
  lines.awaited.add();  // the consumer's set of senders, which all its producers write
  if (lane.known_to_consumer == lane.published) lines.awaited.add();  // the ring's tail
  if (std::exchange(lane.known_to_producer, lane.taken) != lane.taken) lines.awaited.add();
  while (lane.published < published) {
    const byte_view entry = take_entry(ring, lane.published);
    const std::uint64_t count =
        lines_for(entry.size()) + lines_for(detached_bytes_of(crossing::lane::record_of(entry)));
    lane.unread.push_back({lane.published, count});
    lines.streamed.add(count);
  }
  check(lane.published == published, "take_entry() knows the format of a ring");
  return true;
}

bool shared_lines::observe_consumer(const crossing::byte_ring& ring, lane_state& lane,
                                    counts& lines) {
  const std::uint64_t taken = ring.taken();
  if (lane.taken == taken) return false;
  if (lane.known_to_producer == lane.taken) lines.awaited.add();  // the ring's head
  lane.taken = taken;
  for (; !lane.unread.empty() && lane.unread.front().end <= taken; lane.unread.pop_front()) {
    lines.awaited.add();  // no prefetcher foresees the first line of a record
    lines.streamed.add(lane.unread.front().lines - 1);
  }
  if (std::exchange(lane.known_to_consumer, lane.published) == lane.published) return false;
  lines.awaited.add(2);  // the ring's tail and the producer's limit
  return true;
}

void shared_lines::observe(unsigned worker) {
  worker_state& own = workers_[worker];
  bool has_fetched = false;
  for (const crossing::peer_worker& other : own.peers.others) {
    if (observe_producer(other.out->ring, lane_between(worker, other.worker), own.lines))
      own.wanted.push_back(&sender_lines_[other.worker]);
    if (observe_consumer(other.in->ring, lane_between(other.worker, worker), own.lines))
      has_fetched = true;
  }
  const std::uint64_t earlier = std::exchange(clock_, own.peers.clock->now());
  const std::uint64_t releases = clock_ - earlier;
  // A release takes the clock and the worker's own limit. A consumer empties its set of senders,
  // and fetches the clock if another worker has advanced it.
  const std::uint64_t of_clock = releases + (has_fetched && own.known_clock != earlier ? 1 : 0);
  if (of_clock > 0) own.known_clock = clock_;
  own.lines.of_clock.add(of_clock);
  own.lines.awaited.add(of_clock + releases + (has_fetched ? 1 : 0));
  own.wanted.insert(own.wanted.end(), of_clock, &clock_line_);
  if (has_fetched) own.wanted.push_back(&sender_lines_[worker]);
}

duration shared_lines::queue(unsigned worker, instant now) {
  worker_state& own = workers_[worker];
  instant time = now - std::ssize(own.wanted) * transfer_;
  for (contended_line* const line : own.wanted) time += line->acquire(time) + transfer_;
  own.wanted.clear();
  own.lines.queued_ns.add(static_cast<std::uint64_t>((time - now).count()));
  return time - now;
}

}  // namespace wirebird::simulator
