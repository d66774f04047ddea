#include "perf/load/modes/pubsub.hh"

#include "perf/load/messages/marks.hh"
#include "perf/load/run/nodes.hh"
#include "perf/load/wire/wire.hh"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <limits>

namespace wirebird::load {

namespace {

// One system call carries about this much; larger ones gain nothing on loopback and wait longer.
constexpr std::size_t batch_bytes = 65'536;
constexpr std::size_t batch_frames_max = 4'096;
constexpr std::size_t scratch_bytes = 262'144;

std::size_t frames_per_batch(const options& settings) {
  constexpr std::size_t around_payload = 24;
  return std::clamp<std::size_t>(batch_bytes / (settings.message_bytes() + around_payload), 1,
                                 batch_frames_max);
}

}  // namespace

// The window is 4 MiB of payload and framing for each subscriber, and 256 MiB over all of them:
// enough to keep both sides busy, well below every server's slow-consumer limit.
std::uint64_t window_of(const options& settings) {
  if (settings.ahead != 0) return settings.ahead;
  constexpr std::uint64_t bytes_each = std::uint64_t{4} << 20U;
  constexpr std::uint64_t bytes_all = std::uint64_t{256} << 20U;
  constexpr std::uint64_t around_payload = 24;
  const std::uint64_t frame = settings.message_bytes() + around_payload;
  const std::uint64_t joined = settings.in_turn ? 1 : settings.subjects;
  const std::uint64_t queues = std::max<std::uint64_t>(
      std::uint64_t{settings.publishers} * settings.subscribers / joined, 1);
  return std::max<std::uint64_t>(std::min(bytes_each, bytes_all / queues) / frame, 16);
}

// Sees each message of one read.
struct pubsub::listener {
  pubsub& owner;
  sequence_check* checks;  // null on a publisher's connection, which gets no messages
  bool ping = false;

  // The header is the expected one, but for the digits of a subject that varies.
  void on_expected(const char* head) {
    const auto word = stamp::read<std::uint64_t>(head) ^ owner.run_key_;
    if (is_foreign(word)) return;
    const subjects& names = owner.subjects_;
    if (names.in_turn() && subjects::read(head - owner.digits_before_payload_, names.digits()) !=
                               stamp::sequence_of(word) % names.count()) {
      ++owner.garbled_;
    } else {
      accept(word, head);
    }
  }
  // What the reader did not recognise: a payload that came in pieces, or nonsense.
  void on_message(const message& arrived) {
    std::uint64_t word = 0;
    if (arrived.size >= sizeof word) {
      word = stamp::read<std::uint64_t>(arrived.head) ^ owner.run_key_;
      if (is_foreign(word)) return;
    }
    if (arrived.size != owner.size_ || !arrived.reply.empty() ||
        !arrived.headers.contains(owner.settings_.header_lines)) {
      ++owner.garbled_;
      return;
    }
    const subjects& names = owner.subjects_;
    if (arrived.subject ==
        names.name(names.number_for(stamp::publisher_of(word), stamp::sequence_of(word)))) {
      accept(word, arrived.head);
    } else {
      ++owner.garbled_;
    }
  }
  void on_ping() { ping = true; }

 private:
  // Counts a message that this run has not sent. The usual one needs no look at the board.
  bool is_foreign(std::uint64_t word) {
    const std::uint64_t from = stamp::publisher_of(word);
    const std::uint64_t sequence = stamp::sequence_of(word);
    if (from < owner.publisher_count_ && ((checks != nullptr && sequence == checks[from].next()) ||
                                          sequence < owner.board_.published_by(from)))
      return false;
    ++owner.foreign_;
    return true;
  }
  void accept(std::uint64_t word, const char* head) {
    const std::uint64_t from = stamp::publisher_of(word);
    if (checks == nullptr) {
      ++owner.garbled_;
      return;
    }
    checks[from].on_sequence(stamp::sequence_of(word));
    ++owner.delivered_;
    if (owner.latency_ != nullptr) {
      const auto due = stamp::read<nanoseconds>(head + sizeof word);
      if (due >= owner.latency_from_) owner.latency_->record(now_ns() - due);
    }
  }
};

pubsub::publisher::publisher(const options& settings, const subjects& names, std::size_t index)
    : number(index),
      link(settings.publishers_server(index).host, settings.publishers_server(index).port),
      frames(
          settings.publisher_subject + names.of_publisher(number).substr(settings.subject.size()),
          "", settings, number, frames_per_batch(settings)) {
  if (names.in_turn()) frames.vary_subject(names.digits(), names.count());
  link.set_up(settings.side == run_side::senders ? begin_mark(settings, number) : "",
              settings.publisher_login, !settings.header_lines.empty());
}

pubsub::subscriber::subscriber(const options& settings, const subjects& names, std::uint64_t number)
    : link(settings.server_of(number).host, settings.server_of(number).port),
      checks(settings.publishers) {
  reader.expect(names.of_publisher(number), "1", settings.size_bytes,
                names.in_turn() ? names.digits() : 0, settings.header_block());
  const std::string queue =
      settings.in_groups ? " q" + std::to_string(number) + settings.queue_suffix() : "";
  link.set_up("SUB " + names.of_subscriber(number) + queue + " 1\r\n", settings.login,
              !settings.header_lines.empty());
}

pubsub::pubsub(const options& settings, load_thread& thread)
    : settings_(settings),
      thread_(thread),
      board_(thread.board()),
      publisher_count_(settings.publishers),
      run_key_(settings.run_key),
      subjects_(settings),
      size_(settings.size_bytes),
      scratch_(scratch_bytes),
      by_subject_(subjects_.in_turn() ? 1 : subjects_.count()) {
  allow_connections(std::uint64_t{settings.publishers} + settings.subscribers);
  for (std::size_t i = 0; i < settings.subscribers; ++i) {
    if (!thread.owns(i)) continue;
    subscriber& added = subscribers_.emplace_back(settings, subjects_, i);
    digits_before_payload_ = added.reader.varying_offset();
    by_subject_[i % by_subject_.size()].push_back(&added);
    the_wire().add(added.link.number(), EPOLLIN, subscribers_.size() - 1);
  }
  thread.meet();
  if (thread.index() == 0) wait_for_routes(settings);
  for (std::size_t i = 0; i < settings.publishers; ++i) {
    if (!thread.owns(settings.subscribers + i)) continue;
    publisher& added = publishers_.emplace_back(settings, subjects_, i);
    the_wire().add(added.link.number(), EPOLLIN | EPOLLOUT | EPOLLET,
                   subscribers_.size() + publishers_.size() - 1);
  }
  share_progress();
}

std::uint64_t pubsub::received_here(std::size_t from) const {
  std::uint64_t least = std::numeric_limits<std::uint64_t>::max();
  for (const subscriber* each : receivers_of(from))
    least = std::min(least, each->checks[from].next());
  return least;
}

void pubsub::share_progress() {
  board_.set_delivered(thread_.index(), delivered_);
  for (std::size_t from = 0; thread_.count() > 1 && from < publisher_count_; ++from)
    board_.set_received(thread_.index(), from, received_here(from));
}

std::uint64_t pubsub::window_left(publisher& from, std::uint64_t ahead) const {
  const auto left = [&] {
    const std::uint64_t stamped = from.frames.stamped();
    return ahead - std::min(ahead, stamped - std::min(from.slowest, stamped));
  };
  // Asking a thousand subscribers is worth it only when the last answer is used up.
  if (left() < from.frames.frames_max()) {
    from.slowest = std::min(received_here(from.number),
                            board_.received_by_others(thread_.index(), from.number));
  }
  return left();
}

void pubsub::send(publisher& from) {
  board_.set_published(from.number, from.frames.stamped());
  const batch::send_outcome outcome = from.frames.send(from.link.number());
  if (outcome == batch::send_outcome::some) {
    from.writable = false;
  } else if (outcome == batch::send_outcome::failed) {
    // What the server said before it closed is the better explanation.
    read_publisher(from);
    note_broken("a publisher", std::string("sending: ") + std::strerror(errno));
  } else if (std::exchange(from.pong_owed, false)) {
    from.frames.queue_pong();
    send(from);
  }
}

bool pubsub::publish(std::uint64_t ahead, std::uint64_t limit) {
  bool can_go_on = false;
  for (publisher& each : publishers_) {
    if (!each.writable) continue;
    if (each.frames.is_empty()) {
      const std::uint64_t wanted = limit - std::min(limit, each.frames.stamped());
      if (wanted == 0) continue;
      // Near the end of the window, wait for half a batch: tiny batches would cost the server
      // more than the window is meant to.
      const std::uint64_t left = window_left(each, ahead);
      const std::uint64_t worthwhile = std::min(
          wanted,
          std::max<std::uint64_t>(std::min<std::uint64_t>(each.frames.frames_max(), ahead) / 2, 1));
      if (left < worthwhile) continue;
      const std::uint64_t count = std::min({wanted, left, std::uint64_t{each.frames.frames_max()}});
      each.frames.stamp_next(static_cast<std::size_t>(count));
    }
    send(each);
    if (interleaved_) interleaved_();
    can_go_on |= each.writable;
  }
  return can_go_on;
}

void pubsub::publish_due(const schedule& plan, nanoseconds now,
                         std::optional<std::uint64_t> ahead) {
  if (held_back_at_ && now > latency_from_)
    thread_.result().held_back_seconds += seconds_of(now - std::max(*held_back_at_, latency_from_));
  held_back_at_.reset();
  const std::uint64_t due = plan.due_by(now);
  const std::uint64_t stride = publisher_count_;
  for (publisher& each : publishers_) {
    const std::uint64_t i = each.number;
    if (!each.writable) {
      held_back_at_ = now;
      continue;
    }
    if (each.frames.is_empty()) {
      const std::uint64_t own_due = due > i ? (due - i + stride - 1) / stride : 0;
      const std::uint64_t late = own_due - std::min(own_due, each.frames.stamped());
      if (late == 0) continue;
      const auto count = std::min<std::uint64_t>(late, each.frames.frames_max());
      if (ahead && window_left(each, *ahead) < count) {
        held_back_at_ = now;
        continue;
      }
      each.frames.stamp_next(static_cast<std::size_t>(count), [&](std::uint64_t sequence) {
        const nanoseconds time = plan.due(sequence * stride + i);
        if (now >= latency_from_) thread_.result().lateness.record(now - time);
        return time;
      });
    }
    send(each);
    if (!each.writable) held_back_at_ = now;
  }
}

void pubsub::receive(nanoseconds patience) {
  const std::uint64_t before = delivered_;
  for (const epoll_event& event : the_wire().wait(thread_.patience(patience))) {
    const std::size_t index = event.data.u64;
    if (index < subscribers_.size()) {
      read_subscriber(subscribers_[index]);
      if (interleaved_) interleaved_();
      continue;
    }
    publisher& from = publishers_[index - subscribers_.size()];
    if ((event.events & EPOLLOUT) != 0) from.writable = true;
    if ((event.events & (EPOLLIN | EPOLLHUP | EPOLLERR)) != 0) read_publisher(from);
  }
  if (delivered_ != before) share_progress();
}

void pubsub::read_publisher(publisher& from) {
  listener sink{*this, nullptr};
  read_outcome outcome = read_outcome::more;
  while (outcome == read_outcome::more) {
    outcome = from.reader.read(from.link.number(), scratch_, sink);
  }
  from.pong_owed |= sink.ping;
  if (from.pong_owed && from.frames.is_empty()) send(from);
  if (outcome != read_outcome::drained) note_broken("a publisher", from.reader.fault());
}

void pubsub::read_subscriber(subscriber& from) {
  listener sink{*this, from.checks.data()};
  const read_outcome outcome = from.reader.read(from.link.number(), scratch_, sink);
  if (sink.ping && the_wire().send(from.link.number(), "PONG\r\n") != 6) {
    note_broken("a subscriber", "its PONG cannot be sent");
  }
  if (outcome == read_outcome::closed || outcome == read_outcome::malformed) {
    note_broken("a subscriber", from.reader.fault());
  }
}

void pubsub::note_broken(const std::string& which, const std::string& why) {
  if (thread_.result().broken.empty()) thread_.result().broken.push_back(which + ": " + why);
  thread_.stop_all();
}

void pubsub::measure_latency(nanoseconds from) {
  latency_ = &thread_.result().latency;
  latency_from_ = from;
}

message_counts pubsub::counts() const {
  message_counts sum{0, delivered_};
  for (const publisher& each : publishers_) sum.published += each.frames.stamped();
  return sum;
}

bool pubsub::all_delivered() const {
  for (const publisher& each : publishers_)
    if (!each.frames.is_empty()) return false;
  std::uint64_t due = 0;
  for (std::size_t from = 0; from < publisher_count_; ++from)
    due += board_.published_by(from) * receivers_of(from).size();
  return delivered_ >= due;
}

std::uint64_t pubsub::spread() const {
  std::uint64_t widest = 0;
  for (std::size_t from = 0; from < publisher_count_; ++from) {
    const std::uint64_t least =
        std::min(received_here(from), board_.received_by_others(thread_.index(), from));
    for (const subscriber* each : receivers_of(from))
      widest = std::max(widest, each->checks[from].next() - least);
  }
  return widest;
}

void pubsub::drain(nanoseconds timeout, nanoseconds patience) {
  const auto step = [&] { receive(publish(0, 0) ? 0 : patience); };
  thread_.meet(step);
  stall_watch watch(timeout);
  while (!all_delivered() && !is_broken() && watch.is_moving(board_.movement(), now_ns())) step();
}

void pubsub::finish() {
  for (publisher& each : publishers_) {
    if (settings_.side != run_side::senders || is_broken()) break;
    if (!each.frames.is_empty()) {
      note_broken("a publisher", "the server has stopped reading");
    } else if (const auto why = send_end_mark(settings_, each.number, each.frames.stamped(),
                                              each.link, each.reader, scratch_)) {
      note_broken("a publisher", *why);
    }
  }
  thread_.meet([this] { receive(nanoseconds_per_second); });
  tally& result = thread_.result();
  result.total = counts();
  result.garbled = garbled_;
  result.foreign += foreign_;
  for (const publisher& each : publishers_)
    result.published_by_slowest = std::min(result.published_by_slowest, each.frames.stamped());
  for (std::size_t from = 0; from < publisher_count_; ++from)
    for (const subscriber* each : receivers_of(from))
      result.sequence += each->checks[from].faults(board_.published_by(from));
}

}  // namespace wirebird::load
