#include "perf/load/figures/percentiles.hh"
#include "perf/load/figures/server_usage.hh"
#include "perf/load/messages/batch.hh"
#include "perf/load/messages/message_reader.hh"
#include "perf/load/modes/modes.hh"
#include "perf/load/run/load_thread.hh"
#include "perf/load/run/nodes.hh"
#include "perf/load/wire/connection.hh"
#include "perf/load/wire/wire.hh"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <deque>
#include <limits>
#include <string>
#include <vector>

namespace wirebird::load {

namespace {

constexpr nanoseconds idle_wait = 20'000'000;

// A connection with bytes that the socket did not take yet.
struct peer {
  peer(const server_address& server, std::string_view subscription, std::string_view login)
      : link(server.host, server.port) {
    link.set_up(subscription, login);
  }

  // Sends as much of `output` as the socket takes. returns: false when the connection is lost.
  bool flush() {
    while (sent < output.size()) {
      const ssize_t taken = the_wire().send(link.number(), std::string_view(output).substr(sent));
      if (taken < 0 && errno == EINTR) continue;
      if (taken < 0) return errno == EAGAIN;
      sent += static_cast<std::size_t>(taken);
    }
    output.clear();
    sent = 0;
    return true;
  }

  connection link;
  message_reader reader;
  std::string output;
  std::size_t sent = 0;
};

// All responders share a node. If each node had one, no request would cross a route.
struct responder : peer {
  explicit responder(const options& settings)
      : peer(settings.server(),
             "SUB " + settings.subject + " responders" + settings.queue_suffix() + " 1\r\n",
             settings.login),
        size_line(std::to_string(settings.size_bytes) + "\r\n"),
        run_key(settings.run_key),
        requesters(settings.requesters) {}

  [[nodiscard]] bool is_of_this_run(const message& request) const {
    constexpr std::uint64_t requests_in_a_day = std::uint64_t{1} << 34U;  // of one requester
    if (request.size < sizeof run_key) return false;
    const std::uint64_t word = stamp::read<std::uint64_t>(request.head) ^ run_key;
    return stamp::publisher_of(word) < requesters && stamp::sequence_of(word) < requests_in_a_day;
  }
  void on_expected(const char*) {}
  void on_message(const message& request) {
    if (!is_of_this_run(request)) {
      ++foreign;
      return;
    }
    output += "PUB ";
    output += request.reply;
    output += ' ';
    output += size_line;
    // Only the head of a long request is at hand; its filler is the same in every message.
    const std::size_t head = std::min(request.size, head_bytes);
    output.append(request.head, head);
    output.append(request.size - head, 'r');
    output += "\r\n";
  }
  void on_ping() { output += "PONG\r\n"; }

  std::string size_line;  // with CR LF
  std::uint64_t run_key;
  std::uint64_t requesters;
  std::uint64_t foreign = 0;
};

struct requester : peer {
  requester(const options& settings, std::uint64_t index, const std::string& own_inbox)
      : peer(settings.server_of(index), "SUB " + own_inbox + " 1\r\n", settings.publisher_login),
        number(index),
        run_key(settings.run_key),
        inbox(own_inbox),
        size(settings.size_bytes),
        request(settings.publisher_subject, inbox, settings.size_bytes, index, 1, run_key) {
    reader.expect(inbox, "1", settings.size_bytes);
  }

  void ask(nanoseconds now) {
    request.stamp_next(1);
    asked_at = now;
    waiting = true;
  }
  void on_expected(const char* head) {
    const std::uint64_t wanted = stamp::encode(number, request.stamped() - 1) ^ run_key;
    if (waiting && stamp::read<std::uint64_t>(head) == wanted) {
      waiting = false;
    } else {
      ++wrong_answers;
    }
  }
  void on_message(const message& answer) {
    if (answer.subject == inbox && answer.size == size && answer.reply.empty()) {
      on_expected(answer.head);
    } else {
      ++wrong_answers;
    }
  }
  void on_ping() { output += "PONG\r\n"; }

  std::uint64_t number;
  std::uint64_t run_key;
  std::string inbox;
  std::size_t size;
  batch request;
  nanoseconds asked_at = 0;
  std::uint64_t wrong_answers = 0;
  bool waiting = false;
};

// The requesters and responders of one thread.
class conversation {
 public:
  conversation(const options& settings, load_thread& thread);

  // This thread's part of `total` requests.
  [[nodiscard]] std::uint64_t share_of(std::uint64_t total, std::uint64_t all_requesters) const;

  // Every requester asks its first question, at most `limit` of them.
  void begin(std::uint64_t limit);
  // Reads what has arrived; requesters ask again as long as fewer than `limit` were asked.
  void step(nanoseconds wait_at_most, std::uint64_t limit);

  [[nodiscard]] std::uint64_t answered() const { return answered_; }
  [[nodiscard]] std::uint64_t outstanding() const { return asked_ - answered_; }
  [[nodiscard]] bool is_broken() const { return thread_.is_stopped(); }
  // Where round-trip times go; null: nowhere.
  void measure(histogram* round_trips) { round_trips_ = round_trips; }
  void add_faults_to(tally& result) const;

 private:
  void ask(requester& from, nanoseconds now);
  void on_requester(requester& from, std::uint64_t limit);
  void on_responder(responder& from);
  void note_broken(const char* which, const std::string& why) {
    std::vector<std::string>& broken = thread_.result().broken;
    if (broken.empty()) broken.push_back(std::string(which) + ": " + why);
    thread_.stop_all();
  }

  load_thread& thread_;
  std::vector<char> scratch_;
  std::deque<responder> responders_;
  std::deque<requester> requesters_;
  histogram* round_trips_ = nullptr;
  std::uint64_t asked_ = 0;
  std::uint64_t answered_ = 0;
};

conversation::conversation(const options& settings, load_thread& thread)
    : thread_(thread), scratch_(262'144) {
  allow_connections(std::uint64_t{settings.requesters} + settings.responders);
  constexpr std::uint32_t events = EPOLLIN | EPOLLOUT | EPOLLET;
  for (std::size_t i = 0; i < settings.responders; ++i) {
    if (!thread.owns(i)) continue;
    responder& added = responders_.emplace_back(settings);
    the_wire().add(added.link.number(), events, responders_.size() - 1);
  }
  // Inboxes of two load tools at one server must not meet.
  const std::string inbox = settings.inbox_prefix + ".bench" + std::to_string(now_ns()) + ".";
  for (std::size_t i = 0; i < settings.requesters; ++i) {
    if (!thread.owns(settings.responders + i)) continue;
    requester& added = requesters_.emplace_back(settings, i, inbox + std::to_string(i));
    the_wire().add(added.link.number(), events, responders_.size() + requesters_.size() - 1);
  }
}

std::uint64_t conversation::share_of(std::uint64_t total, std::uint64_t all_requesters) const {
  std::uint64_t share = 0;
  for (const requester& each : requesters_)
    share += total / all_requesters + (each.number < total % all_requesters ? 1 : 0);
  return share;
}

void conversation::begin(std::uint64_t limit) {
  for (requester& each : requesters_) {
    if (asked_ < limit) ask(each, now_ns());
  }
}

void conversation::ask(requester& from, nanoseconds now) {
  from.ask(now);
  ++asked_;
  // The server has read the last request, so there is room for the rest of a PONG.
  if (!from.flush() || from.request.send(from.link.number()) == batch::send_outcome::failed) {
    note_broken("a requester", std::string("sending: ") + std::strerror(errno));
  }
}

void conversation::on_requester(requester& from, std::uint64_t limit) {
  const bool waited = from.waiting;
  read_outcome outcome = read_outcome::more;
  while (outcome == read_outcome::more) {
    outcome = from.reader.read(from.link.number(), scratch_, from);
  }
  if (outcome != read_outcome::drained) note_broken("a requester", from.reader.fault());
  if (waited && !from.waiting) {
    ++answered_;
    const nanoseconds now = now_ns();
    if (round_trips_ != nullptr) round_trips_->record(now - from.asked_at);
    if (asked_ < limit) ask(from, now);
  }
  // The rest of a request goes out before a PONG may.
  if (from.request.is_empty()
          ? !from.flush()
          : from.request.send(from.link.number()) == batch::send_outcome::failed) {
    note_broken("a requester", std::string("sending: ") + std::strerror(errno));
  }
}

void conversation::on_responder(responder& from) {
  read_outcome outcome = read_outcome::more;
  while (outcome == read_outcome::more) {
    outcome = from.reader.read(from.link.number(), scratch_, from);
  }
  if (outcome != read_outcome::drained) note_broken("a responder", from.reader.fault());
  if (!from.flush()) note_broken("a responder", std::string("sending: ") + std::strerror(errno));
}

void conversation::step(nanoseconds wait_at_most, std::uint64_t limit) {
  for (const epoll_event& event : the_wire().wait(wait_at_most)) {
    const std::size_t index = event.data.u64;
    if (index < responders_.size()) {
      on_responder(responders_[index]);
    } else {
      on_requester(requesters_[index - responders_.size()], limit);
    }
  }
}

void conversation::add_faults_to(tally& result) const {
  result.sequence.lost = outstanding();
  for (const requester& each : requesters_) result.garbled += each.wrong_answers;
  for (const responder& each : responders_) result.foreign += each.foreign;
}

void converse(const options& settings, load_thread& thread) {
  conversation talk(settings, thread);
  const nanoseconds idle = settings.spin ? 0 : idle_wait;
  constexpr std::uint64_t no_limit = ~std::uint64_t{0};
  const std::uint64_t limit =
      settings.count != 0 ? talk.share_of(settings.count, settings.requesters) : no_limit;

  // Ends at `end`, when `wanted` are answered, or when nothing was for as long as --drain says.
  const auto run_until = [&](nanoseconds end, std::uint64_t wanted, std::uint64_t ask_up_to) {
    stall_watch watch(settings.drain);
    for (nanoseconds now = now_ns(); !talk.is_broken() && now < end && talk.answered() < wanted &&
                                     watch.is_moving(thread.board().movement(), now);
         now = now_ns()) {
      talk.step(std::min(idle, end - now), ask_up_to);
      thread.board().set_delivered(thread.index(), talk.answered());
    }
  };
  // Responders serve the requesters of all threads.
  const auto respond = [&] { talk.step(thread.patience(idle), 0); };
  constexpr auto no_end = std::numeric_limits<nanoseconds>::max();
  thread.meet();
  if (thread.index() == 0) wait_for_routes(settings);
  thread.meet();
  thread.begin_accounting();
  const nanoseconds start = thread.meet();
  if (settings.count != 0) thread.mark_begin({});
  talk.begin(limit);
  if (settings.count == 0) {
    run_until(start + settings.warm_up, no_limit, no_limit);
    thread.mark_begin({0, talk.answered()});
  }
  talk.measure(&thread.result().latency);
  run_until(settings.count != 0 ? no_end : now_ns() + settings.duration, limit, limit);
  if (settings.count != 0) thread.meet(respond);
  thread.mark_end({0, talk.answered()});
  talk.measure(nullptr);
  run_until(no_end, talk.answered() + talk.outstanding(), 0);
  thread.meet(respond);
  thread.end_accounting();
  talk.add_faults_to(thread.result());
}

}  // namespace

void run_request(const options& settings, report& out) {
  usage_meter usage(settings.server_pids);
  const auto sum = run_on_threads(settings, settings.requesters + settings.responders, usage,
                                  [&](load_thread& thread) { converse(settings, thread); });
  const std::uint64_t answered = sum->measured.delivered;
  out.add("threads", std::uint64_t{sum->threads});
  out.add("requesters", std::uint64_t{settings.requesters});
  out.add("responders", std::uint64_t{settings.responders});
  out.add("size_bytes", std::uint64_t{settings.size_bytes});
  out.add("measured_seconds", sum->seconds);
  if (sum->seconds > 0)
    out.add("requests_per_second", static_cast<double>(answered) / sum->seconds);
  out.add("measured_requests", sum->latency.count());
  add_percentiles(out, "round_trip", sum->latency);
  out.keep_latency(sum->latency);
  // A request is two messages for the server.
  usage.add_to(out, sum->seconds, 2 * answered);
  judge_closed_loop(sum->generator, out);
  const std::uint64_t unanswered = sum->sequence.lost;
  const std::uint64_t wrong = sum->garbled;
  add_connection_faults(settings, *sum, out);
  out.add("unanswered", unanswered);
  out.add("wrong_answers", wrong);
  if (unanswered > 0) out.fault(std::to_string(unanswered) + " requests without an answer");
  if (wrong > 0) out.fault(std::to_string(wrong) + " answers that no request waited for");
}

}  // namespace wirebird::load
