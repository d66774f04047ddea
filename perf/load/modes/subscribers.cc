// --only subscribers: checks the messages of publishers in other processes, whose marks say what
// to expect. The run begins with the first mark, and ends when all publishers have ended.
#include "perf/load/figures/percentiles.hh"
#include "perf/load/messages/batch.hh"
#include "perf/load/messages/marks.hh"
#include "perf/load/messages/subjects.hh"
#include "perf/load/modes/modes.hh"
#include "perf/load/run/load_thread.hh"
#include "perf/load/run/nodes.hh"
#include "perf/load/run/run_control.hh"

#include <algorithm>
#include <deque>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

namespace wirebird::load {

namespace {

/// What the subscribers of one thread share.
struct listening {
  const options& settings;
  load_thread& thread;
  subjects names;
  std::string marks = mark_subject(settings);
  std::string clock = clock_name();
  std::uint64_t delivered = 0;
  std::uint64_t marks_seen = 0;
  std::uint64_t open = 0;     ///< pairs of a subscriber and a publisher that has not ended
  std::uint64_t waiting = 0;  ///< subscribers that have had no mark
  bool has_other_clock = false;

  void fail(const std::string& why) const {
    if (thread.result().broken.empty()) thread.result().broken.push_back(why);
    thread.stop_all();
  }
};

/// Invariant: it knows at most `publishers_max` publishers, whatever marks arrive.
class lone_subscriber {
 public:
  lone_subscriber(listening& all, std::size_t number)
      : all_(all),
        number_(number),
        link_(all.settings.server_of(number).host, all.settings.server_of(number).port) {
    const options& settings = all.settings;
    const std::string queue =
        settings.in_groups ? " q" + std::to_string(number) + settings.queue_suffix() : "";
    link_.set_up(
        "SUB " + all.names.of_subscriber(number) + queue + " 1\r\nSUB " + all.marks + " 2\r\n",
        settings.login, true);
    ++all.waiting;
  }

  [[nodiscard]] int link_number() const { return link_.number(); }
  void read(std::span<char> scratch) {
    const read_outcome outcome = reader_.read(link_.number(), scratch, *this);
    if (outcome == read_outcome::closed || outcome == read_outcome::malformed)
      all_.fail("a subscriber: " + reader_.fault());
  }
  void add_faults_to(tally& result) const {
    for (const process& each : processes_)
      for (const publisher& one : each.publishers)
        result.sequence += one.check.faults(one.sent.value_or(0));
  }

  // The reader calls these three.
  void on_expected(const char* head) {
    const auto [from, word] = sender_of(head);
    if (from == nullptr) return;
    const subjects& names = all_.names;
    const bool has_subject =
        !names.in_turn() || subjects::read(head - reader_.varying_offset(), names.digits()) ==
                                names.number_for(0, stamp::sequence_of(word));
    accept(*from, word, head, has_subject && from->mark.size == processes_.back().mark.size);
  }
  void on_message(const message& arrived) {
    if (arrived.subject == all_.marks && arrived.size <= mark_bytes_max)
      if (const auto mark = mark_in({arrived.head, arrived.size})) return on_mark(*mark);
    if (arrived.size < sizeof(std::uint64_t)) {
      ++all_.thread.result().foreign;
      return;
    }
    const auto [from, word] = sender_of(arrived.head);
    if (from == nullptr) return;
    const std::uint64_t subject =
        all_.names.number_for(stamp::publisher_of(word), stamp::sequence_of(word));
    accept(*from, word, arrived.head,
           arrived.size == from->mark.size && arrived.subject == all_.names.name(subject) &&
               arrived.headers.contains(from->mark.header_lines));
  }
  void on_ping() {
    if (the_wire().send(link_.number(), "PONG\r\n") != 6)
      all_.fail("a subscriber: its PONG cannot be sent");
  }

 private:
  struct publisher {
    sequence_check check;
    std::optional<std::uint64_t> sent;  ///< of the messages for this subscriber, once it has ended
  };
  struct process {
    run_mark mark;  ///< the first one
    bool is_timed;
    std::vector<publisher> publishers;
  };

  /// returns: also the decoded stamp. It counts a message without a known sender as foreign.
  std::pair<process*, std::uint64_t> sender_of(const char* head) {
    // No publisher sends this many, and a stamp of another run is rarely so small.
    constexpr std::uint64_t sequence_max = std::uint64_t{1} << 42U;
    for (process& each : processes_) {
      const std::uint64_t word = stamp::read<std::uint64_t>(head) ^ each.mark.run_key;
      if (stamp::publisher_of(word) < each.publishers.size() &&
          stamp::sequence_of(word) < sequence_max)
        return {&each, word};
    }
    ++all_.thread.result().foreign;
    return {};
  }

  void accept(process& from, std::uint64_t word, const char* head, bool is_intact) {
    tally& result = all_.thread.result();
    if (!is_intact) {
      ++result.garbled;
      return;
    }
    from.publishers[stamp::publisher_of(word)].check.on_sequence(stamp::sequence_of(word));
    ++all_.delivered;
    if (!from.is_timed || stamp::sequence_of(word) < from.mark.unmeasured) return;
    const auto due = stamp::read<nanoseconds>(head + sizeof word);
    result.latency.record(now_ns() - std::max<nanoseconds>(due, 0));
  }

  void on_mark(const run_mark& mark) {
    ++all_.marks_seen;
    const auto known = std::ranges::find(processes_, mark.run_key,
                                         [](const process& each) { return each.mark.run_key; });
    if (known == processes_.end()) return add_process(mark);
    if (!mark.is_end || mark.publisher >= known->publishers.size()) return;
    std::optional<std::uint64_t>& sent = known->publishers[mark.publisher].sent;
    if (!sent) --all_.open;
    const subjects& names = all_.names;
    sent = names.number_for(mark.publisher, 0) == names.number_for(number_, 0) ? mark.sent : 0;
  }

  void add_process(const run_mark& mark) {
    // Each message is tried with the key of each process.
    constexpr std::size_t processes_max = 256;
    const subjects& names = all_.names;
    if (mark.is_end) return all_.fail("the publishers began first; start the subscribers first");
    if (mark.subjects != names.count() || mark.in_turn != names.in_turn())
      return all_.fail("the publishers have other --subjects or --in-turn than the subscribers");
    publishers_known_ += mark.publishers;
    if (publishers_known_ > publishers_max || processes_.size() == processes_max)
      return all_.fail("too many publishers use the subject");
    if (processes_.empty()) --all_.waiting;
    const bool is_timed = !mark.clock.empty() && mark.clock == all_.clock;
    all_.has_other_clock |= !mark.clock.empty() && !is_timed;
    all_.open += mark.publishers;
    processes_.push_back({mark, is_timed, std::vector<publisher>(mark.publishers)});
    reader_.expect(names.of_publisher(number_), "1", mark.size,
                   names.in_turn() ? names.digits() : 0, header_block_of(mark.header_lines));
  }

  listening& all_;
  std::size_t number_;
  connection link_;
  message_reader reader_;  ///< Its fast path is for the messages of the last process.
  std::vector<process> processes_;
  std::uint64_t publishers_known_ = 0;
};

void listen_to_publishers(const options& settings, load_thread& thread) {
  constexpr nanoseconds interruption_interval = 20'000'000;
  listening all{settings, thread, subjects(settings)};
  std::vector<char> scratch(256 * 1024);
  std::deque<lone_subscriber> clients;
  allow_connections(settings.subscribers);
  for (std::size_t i = 0; i < settings.subscribers; ++i) {
    if (!thread.owns(i)) continue;
    const int link = clients.emplace_back(all, i).link_number();
    the_wire().add(link, EPOLLIN, clients.size() - 1);
  }
  thread.meet();
  if (thread.index() == 0) {
    wait_for_routes(settings);
    settings.control->note("the subscribers are ready, and wait for publishers");
  }
  const auto receive = [&](nanoseconds timeout) {
    for (const epoll_event& event : the_wire().wait(timeout)) clients[event.data.u64].read(scratch);
    return !thread.is_stopped() && !settings.control->is_interrupted();
  };
  while (all.marks_seen == 0 && receive(interruption_interval)) {
  }
  thread.begin_measuring({});
  const auto is_over = [&all] { return all.open == 0 && all.waiting == 0; };
  stall_watch watch(settings.drain);
  while (!is_over() && receive(settings.spin ? 0 : interruption_interval) &&
         watch.is_moving(all.delivered + all.marks_seen, now_ns())) {
  }
  thread.end_measuring({0, all.delivered});
  if (!is_over() && !thread.is_stopped())
    all.fail(settings.control->is_interrupted()
                 ? "the run was interrupted before the publishers had ended"
                 : "the publishers have fallen silent without ending their run");
  if (all.has_other_clock)
    settings.control->note("the publishers have another clock, so there is no latency");
  thread.result().total.delivered = all.delivered;
  for (const lone_subscriber& each : clients) each.add_faults_to(thread.result());
}

}  // namespace

void run_subscribers(const options& settings, report& out) {
  usage_meter usage(settings);
  const auto sum = run_on_threads(settings, settings.subscribers, usage, [&](load_thread& thread) {
    listen_to_publishers(settings, thread);
  });
  out.add("threads", std::uint64_t{sum->threads});
  out.add("subscribers", std::uint64_t{settings.subscribers});
  out.add("measured_seconds", sum->seconds);
  if (sum->seconds > 0)
    out.add("delivered_per_second", static_cast<double>(sum->measured.delivered) / sum->seconds);
  if (sum->latency.count() > 0) {
    out.add("measured_messages", sum->latency.count());
    add_latency(out, "latency", sum->latency, true);
    if (settings.shows_histogram) out.add("latency_histogram_ns", sum->latency.buckets_text());
  }
  usage.add_to(out, sum->seconds, sum->measured.delivered);
  judge_closed_loop(sum->generator, out);
  out.add("delivered", sum->total.delivered);
  add_message_faults(settings, *sum, out);
}

}  // namespace wirebird::load
