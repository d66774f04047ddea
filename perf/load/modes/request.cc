#include "perf/load/figures/percentiles.hh"
#include "perf/load/figures/server_usage.hh"
#include "perf/load/modes/modes.hh"
#include "perf/load/modes/request_clients.hh"
#include "perf/load/run/load_thread.hh"
#include "perf/load/run/nodes.hh"
#include "perf/load/run/run_control.hh"
#include "perf/load/run/schedule.hh"
#include "perf/load/wire/wire.hh"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <deque>
#include <limits>
#include <optional>
#include <string>
#include <vector>

namespace wirebird::load {

namespace {

constexpr nanoseconds idle_wait = 20'000'000;

// The requesters and responders of one thread.
class conversation {
 public:
  conversation(const options& settings, load_thread& thread);

  // This thread's part of `total` requests.
  [[nodiscard]] std::uint64_t share_of(std::uint64_t total, std::uint64_t all_requesters) const;

  // Every requester asks its first question, at most `limit` of them.
  void begin(std::uint64_t limit);
  // At a fixed rate, instead: idle requesters ask what is due. returns: how long step() may wait.
  nanoseconds ask_due(const schedule& plan);
  // Reads what has arrived; requesters ask again as long as fewer than `limit` were asked.
  void step(nanoseconds wait_at_most, std::uint64_t limit);

  [[nodiscard]] std::size_t requesters() const { return requesters_.size(); }
  [[nodiscard]] std::uint64_t asked() const { return asked_; }
  [[nodiscard]] std::uint64_t responses() const;
  [[nodiscard]] std::uint64_t answered() const { return answered_; }
  [[nodiscard]] std::uint64_t outstanding() const { return asked_ - answered_; }
  [[nodiscard]] bool is_broken() const { return thread_.is_stopped(); }
  // Where the round-trip times of the requests that were due at `from` or later go; null: nowhere.
  void measure(histogram* round_trips, nanoseconds from = 0) {
    round_trips_ = round_trips;
    measured_from_ = from;
  }
  void add_faults_to(tally& result) const;

 private:
  void ask(requester& from, nanoseconds due);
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
  std::deque<requester*> idle_;  // only at a fixed rate
  bool is_paced_;
  std::optional<nanoseconds> held_back_at_;  // the last ask_due(), if no requester was idle
  histogram* round_trips_ = nullptr;
  nanoseconds measured_from_ = 0;
  std::uint64_t asked_ = 0;
  std::uint64_t answered_ = 0;
};

conversation::conversation(const options& settings, load_thread& thread)
    : thread_(thread), scratch_(262'144), is_paced_(settings.rate > 0) {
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
    if (is_paced_) idle_.push_back(&added);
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

nanoseconds conversation::ask_due(const schedule& plan) {
  nanoseconds now = now_ns();
  if (held_back_at_ && now > measured_from_)
    thread_.result().held_back_seconds +=
        seconds_of(now - std::max(*held_back_at_, measured_from_));
  held_back_at_.reset();
  // What falls due meanwhile waits for the next call, so that the answers are read in between.
  for (const std::uint64_t due = plan.due_by(now); asked_ < due; now = now_ns()) {
    if (idle_.empty()) {
      held_back_at_ = now;
      return idle_wait;
    }
    const nanoseconds due_at = plan.due(asked_);
    if (due_at >= measured_from_) thread_.result().lateness.record(now - due_at);
    ask(*idle_.front(), due_at);
    idle_.pop_front();
  }
  return asked_ < plan.messages ? sleep_before(plan.due(asked_) - now) : idle_wait;
}

std::uint64_t conversation::responses() const {
  std::uint64_t sum = 0;
  for (const responder& each : responders_) sum += each.responses;
  return sum;
}

void conversation::ask(requester& from, nanoseconds due) {
  from.ask(due);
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
    if (round_trips_ != nullptr && from.due_at >= measured_from_)
      round_trips_->record(now - from.due_at);
    if (is_paced_) idle_.push_back(&from);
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
  // Other programs may send any number of requests, while the server reads no response.
  constexpr std::size_t backlog_bytes_max = 256 * 1024 * 1024;
  read_outcome outcome = read_outcome::more;
  while (outcome == read_outcome::more) {
    outcome = from.reader.read(from.link.number(), scratch_, from);
    if (from.is_alone() && from.output.size() > backlog_bytes_max)
      return note_broken("a responder", "the server does not take its responses");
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
  for (const responder& each : responders_) {
    result.foreign += each.foreign;
    if (each.changed_requests > 0)
      result.broken.emplace_back("a request has arrived with another size or other headers");
  }
}

// Each thread has the share of the schedule that it has of the requesters.
void converse_at_fixed_rate(const options& settings, load_thread& thread) {
  conversation talk(settings, thread);
  schedule all = schedule_of(settings);
  thread.meet();
  if (thread.index() == 0) wait_for_routes(settings);
  thread.meet();
  thread.begin_accounting();
  all.start = thread.meet();
  const auto own_requesters = static_cast<double>(std::max<std::size_t>(talk.requesters(), 1));
  const schedule own{all.due(thread.index()),
                     all.interval_ns * settings.requesters / own_requesters,
                     talk.share_of(all.messages, settings.requesters)};
  const auto step = [&](nanoseconds timeout) {
    talk.step(settings.spin ? 0 : timeout, 0);
    thread.board().set_delivered(thread.index(), talk.answered());
  };
  const nanoseconds measured_from = all.start + warm_up_of(settings);
  talk.measure(&thread.result().latency, measured_from);
  for (nanoseconds now = now_ns(); now < measured_from && !talk.is_broken(); now = now_ns())
    step(std::min(talk.ask_due(own), measured_from - now));
  thread.mark_begin({0, talk.answered()});
  const nanoseconds give_up = own.due(own.messages) + catch_up_time(settings);
  while (talk.asked() < own.messages && now_ns() < give_up && !talk.is_broken())
    step(talk.ask_due(own));
  thread.result().unsent = own.messages - talk.asked();
  // The last answers count too, because they may be the slowest.
  stall_watch watch(settings.drain);
  while (talk.outstanding() > 0 && !talk.is_broken() &&
         watch.is_moving(thread.board().movement(), now_ns()))
    step(idle_wait);
  thread.meet([&] { step(thread.patience(idle_wait)); });
  thread.mark_end({0, talk.answered()});
  thread.end_accounting();
  talk.add_faults_to(thread.result());
}

// The requesters are in other processes, so only a signal ends the run.
void respond_until_interrupted(const options& settings, load_thread& thread) {
  conversation talk(settings, thread);
  thread.meet();
  if (thread.index() == 0) {
    wait_for_routes(settings);
    settings.control->note("the responders are ready, and answer until Ctrl-C");
  }
  thread.begin_measuring({});
  while (!settings.control->is_interrupted() && !talk.is_broken())
    talk.step(settings.spin ? 0 : idle_wait, 0);
  thread.end_measuring({0, talk.responses()});
  talk.add_faults_to(thread.result());
}

void run_responders(const options& settings, report& out) {
  usage_meter usage(settings);
  const auto sum = run_on_threads(settings, settings.responders, usage, [&](load_thread& thread) {
    respond_until_interrupted(settings, thread);
  });
  out.add("threads", std::uint64_t{sum->threads});
  out.add("responders", std::uint64_t{settings.responders});
  out.add("measured_seconds", sum->seconds);
  out.add("responses", sum->measured.delivered);
  usage.add_to(out, sum->seconds, 2 * sum->measured.delivered);
  add_connection_faults(settings, *sum, out);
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
  if (settings.side == run_side::receivers) return run_responders(settings, out);
  const bool is_paced = settings.rate > 0;
  usage_meter usage(settings);
  const auto sum = run_on_threads(
      settings, settings.requesters + settings.responders, usage, [&](load_thread& thread) {
        (is_paced ? converse_at_fixed_rate : converse)(settings, thread);
      });
  const std::uint64_t answered = sum->measured.delivered;
  out.add("threads", std::uint64_t{sum->threads});
  out.add("requesters", std::uint64_t{settings.requesters});
  out.add("responders", std::uint64_t{settings.responders});
  out.add("size_bytes", std::uint64_t{settings.size_bytes});
  if (is_paced) out.add("wanted_per_second", settings.rate);
  out.add("measured_seconds", sum->seconds);
  if (sum->seconds > 0)
    out.add("requests_per_second", static_cast<double>(answered) / sum->seconds);
  out.add("measured_requests", sum->latency.count());
  if (is_paced) count_unsent(settings, *sum);
  add_latency(out, "round_trip", sum->latency, is_paced);
  // A request is two messages for the server.
  usage.add_to(out, sum->seconds, 2 * answered);
  if (is_paced)
    judge_fixed_rate(settings, *sum, "requests could not be sent", " with so few --requesters",
                     out);
  else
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
