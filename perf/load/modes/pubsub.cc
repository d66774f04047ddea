#include "perf/load/modes/pubsub.hh"

#include "perf/load/wire/wire.hh"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <limits>

#include <time.h>

namespace wirebird::load {

namespace {

// One system call carries about this much; larger ones gain nothing on loopback and wait longer.
constexpr std::size_t batch_bytes = 65'536;
constexpr std::size_t batch_frames_max = 4'096;
constexpr std::size_t scratch_bytes = 262'144;

std::size_t frames_per_batch(const options& settings) {
  constexpr std::size_t around_payload = 24;
  return std::clamp<std::size_t>(batch_bytes / (settings.size_bytes + around_payload), 1,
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
  const std::uint64_t frame = settings.size_bytes + around_payload;
  const std::uint64_t joined = settings.in_turn ? 1 : settings.subjects;
  const std::uint64_t queues = std::max<std::uint64_t>(
      std::uint64_t{settings.publishers} * settings.subscribers / joined, 1);
  return std::max<std::uint64_t>(std::min(bytes_each, bytes_all / queues) / frame, 16);
}

// Interest travels in order: when a message for the newest subscription arrives, publishers' server
// knows all of them.
void wait_for_route(const options& settings, const server_address& from, const server_address& to) {
  const std::string subject = "route." + settings.subject;
  connection reader(to.host, to.port);
  reader.set_up("SUB " + subject + " 1\r\n", settings.login);
  connection writer(from.host, from.port);
  writer.set_up("", settings.login);
  const std::string message = "PUB " + subject + " 0\r\n\r\n";
  constexpr nanoseconds patience = 10 * nanoseconds_per_second;
  constexpr timespec pause{.tv_sec = 0, .tv_nsec = 1'000'000};
  std::array<char, 1024> answer{};
  for (const nanoseconds end = now_ns() + patience; now_ns() < end; nanosleep(&pause, nullptr)) {
    static_cast<void>(the_wire().send(writer.number(), message));
    the_wire().advance();
    const ssize_t count = the_wire().receive(reader.number(), answer);
    if (count > 0 && answer[0] == 'M') return;
  }
  throw start_error("no message comes over a route from the server that publishers connect to");
}

std::uint64_t schedule::due_by(nanoseconds now) const {
  if (now < start) return 0;
  const double passed = static_cast<double>(now - start) / interval_ns;
  return std::min(messages, static_cast<std::uint64_t>(passed) + 1);
}

// Sees each message of one read.
struct pubsub::listener {
  pubsub& owner;
  sequence_check* checks;  // null on a publisher's connection, which gets no messages
  bool ping = false;

  // The header is the expected one, but for the digits of a subject that varies.
  void on_expected(const char* head) {
    const auto word = stamp::read<std::uint64_t>(head);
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
    if (arrived.size != owner.size_ || !arrived.reply.empty()) {
      ++owner.garbled_;
      return;
    }
    const auto word = stamp::read<std::uint64_t>(arrived.head);
    const subjects& names = owner.subjects_;
    const std::uint64_t number =
        names.in_turn() ? stamp::sequence_of(word) : stamp::publisher_of(word);
    if (arrived.subject == names.name(number % names.count())) {
      accept(word, arrived.head);
    } else {
      ++owner.garbled_;
    }
  }
  void on_ping() { ping = true; }

 private:
  void accept(std::uint64_t word, const char* head) {
    const std::uint64_t from = stamp::publisher_of(word);
    if (from >= owner.publishers_.size() || checks == nullptr) {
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

pubsub::publisher::publisher(const options& settings, const subjects& names, std::uint64_t number)
    : link(settings.publishers_server().host, settings.publishers_server().port),
      frames(
          settings.publisher_subject + names.of_publisher(number).substr(settings.subject.size()),
          "", settings.size_bytes, number, frames_per_batch(settings)) {
  if (names.in_turn()) frames.vary_subject(names.digits(), names.count());
  link.set_up("", settings.publisher_login);
}

pubsub::subscriber::subscriber(const options& settings, const subjects& names, std::uint64_t number)
    : link(settings.server().host, settings.server().port), checks(settings.publishers) {
  reader.expect(names.of_publisher(number), "1", settings.size_bytes,
                names.in_turn() ? names.digits() : 0);
  const std::string queue = settings.in_groups ? " q" + std::to_string(number) : "";
  link.set_up("SUB " + names.of_subscriber(number) + queue + " 1\r\n", settings.login);
}

pubsub::pubsub(const options& settings)
    : subjects_(settings),
      size_(settings.size_bytes),
      digits_before_payload_(subjects_.digits() +
                             (" 1 " + std::to_string(settings.size_bytes) + "\r\n").size()),
      scratch_(scratch_bytes) {
  allow_connections(std::uint64_t{settings.publishers} + settings.subscribers);
  for (std::uint32_t i = 0; i < settings.subscribers; ++i) {
    subscriber& added = subscribers_.emplace_back(settings, subjects_, i);
    the_wire().add(added.link.number(), EPOLLIN, settings.publishers + i);
  }
  if (settings.publish_to) wait_for_route(settings, *settings.publish_to, settings.server());
  for (std::uint32_t i = 0; i < settings.publishers; ++i) {
    publisher& added = publishers_.emplace_back(settings, subjects_, i);
    the_wire().add(added.link.number(), EPOLLIN | EPOLLOUT | EPOLLET, i);
  }
}

template <typename Visitor>
void pubsub::for_each_check(std::size_t from, Visitor&& visit) const {
  const std::size_t step = subjects_.in_turn() ? 1 : subjects_.count();
  for (std::size_t i = from % step; i < subscribers_.size(); i += step) {
    visit(subscribers_[i].checks[from]);
  }
}

std::uint64_t pubsub::window_left(publisher& from, std::size_t number, std::uint64_t ahead) const {
  const auto left = [&] {
    const std::uint64_t stamped = from.frames.stamped();
    return ahead - std::min(ahead, stamped - std::min(from.slowest, stamped));
  };
  // Asking a thousand subscribers is worth it only when the last answer is used up.
  if (left() < from.frames.frames_max()) {
    from.slowest = std::numeric_limits<std::uint64_t>::max();
    for_each_check(number, [&](const sequence_check& check) {
      from.slowest = std::min(from.slowest, check.next());
    });
  }
  return left();
}

void pubsub::send(publisher& from) {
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
  for (std::size_t i = 0; i < publishers_.size(); ++i) {
    publisher& each = publishers_[i];
    if (!each.writable) continue;
    if (each.frames.is_empty()) {
      const std::uint64_t wanted = limit - std::min(limit, each.frames.stamped());
      if (wanted == 0) continue;
      // Near the end of the window, wait for half a batch: tiny batches would cost the server
      // more than the window is meant to.
      const std::uint64_t left = window_left(each, i, ahead);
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

void pubsub::publish_due(const schedule& plan, nanoseconds now, histogram& lateness) {
  const std::uint64_t due = plan.due_by(now);
  const std::uint64_t stride = publishers_.size();
  for (std::uint64_t i = 0; i < stride; ++i) {
    publisher& each = publishers_[i];
    if (!each.writable) continue;
    if (each.frames.is_empty()) {
      const std::uint64_t own_due = due > i ? (due - i + stride - 1) / stride : 0;
      const std::uint64_t late = own_due - std::min(own_due, each.frames.stamped());
      if (late == 0) continue;
      const auto count = std::min<std::uint64_t>(late, each.frames.frames_max());
      each.frames.stamp_next(static_cast<std::size_t>(count), [&](std::uint64_t sequence) {
        const nanoseconds time = plan.due(sequence * stride + i);
        lateness.record(now - time);
        return time;
      });
    }
    send(each);
  }
}

void pubsub::receive(nanoseconds patience) {
  for (const epoll_event& event : the_wire().wait(patience)) {
    const std::size_t index = event.data.u64;
    if (index >= publishers_.size()) {
      read_subscriber(subscribers_[index - publishers_.size()]);
      if (interleaved_) interleaved_();
      continue;
    }
    publisher& from = publishers_[index];
    if ((event.events & EPOLLOUT) != 0) from.writable = true;
    if ((event.events & (EPOLLIN | EPOLLHUP | EPOLLERR)) != 0) read_publisher(from);
  }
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
  if (broken_.empty()) broken_ = which + ": " + why;
}

void pubsub::measure_latency(histogram& latency, nanoseconds from) {
  latency_ = &latency;
  latency_from_ = from;
}

std::uint64_t pubsub::published() const {
  std::uint64_t sum = 0;
  for (const publisher& each : publishers_) sum += each.frames.stamped();
  return sum;
}

std::uint64_t pubsub::published_by_slowest() const {
  std::uint64_t least = published();
  for (const publisher& each : publishers_) least = std::min(least, each.frames.stamped());
  return least;
}

bool pubsub::all_sent() const {
  return std::all_of(publishers_.begin(), publishers_.end(),
                     [](const publisher& each) { return each.frames.is_empty(); });
}

bool pubsub::all_delivered() const {
  if (!all_sent()) return false;
  const std::size_t step = subjects_.in_turn() ? 1 : subjects_.count();
  std::uint64_t due = 0;
  for (std::size_t i = 0; i < publishers_.size(); ++i) {
    const std::size_t receivers = (subscribers_.size() - i % step + step - 1) / step;
    due += publishers_[i].frames.stamped() * receivers;
  }
  return delivered_ >= due;
}

std::uint64_t pubsub::spread() const {
  std::uint64_t widest = 0;
  for (std::size_t i = 0; i < publishers_.size(); ++i) {
    std::uint64_t least = std::numeric_limits<std::uint64_t>::max();
    std::uint64_t most = 0;
    for_each_check(i, [&](const sequence_check& check) {
      least = std::min(least, check.next());
      most = std::max(most, check.next());
    });
    widest = std::max(widest, most - least);
  }
  return widest;
}

void pubsub::add_faults_to(report& out) const {
  sequence_faults sum;
  for (std::size_t i = 0; i < publishers_.size(); ++i) {
    for_each_check(i, [&](const sequence_check& check) {
      sum += check.faults(publishers_[i].frames.stamped());
    });
  }
  if (!broken_.empty()) out.fault(broken_);
  add_message_faults(out, sum, garbled_);
}

void add_message_faults(report& out, const sequence_faults& sum, std::uint64_t garbled) {
  out.add("lost", sum.lost);
  out.add("duplicated", sum.duplicated);
  out.add("reordered", sum.reordered);
  out.add("garbled", garbled);
  if (sum.lost > 0) out.fault(std::to_string(sum.lost) + " messages lost");
  if (sum.duplicated > 0) out.fault(std::to_string(sum.duplicated) + " messages duplicated");
  if (sum.reordered > 0) out.fault(std::to_string(sum.reordered) + " messages out of order");
  if (garbled > 0) out.fault(std::to_string(garbled) + " messages that were not sent like that");
}

}  // namespace wirebird::load
