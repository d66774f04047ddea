// The JetStream modes. A run consists of passes of load. Between two passes the clock
// is stopped, and the first thread verifies the messages if the workload needs that.
#include "perf/load/figures/percentiles.hh"
#include "perf/load/jetstream/errors.hh"
#include "perf/load/jetstream/placement.hh"
#include "perf/load/jetstream/workload.hh"
#include "perf/load/modes/modes.hh"
#include "perf/load/run/load_thread.hh"
#include "perf/load/run/schedule.hh"
#include "perf/load/wire/client_set.hh"

#include <algorithm>
#include <cmath>
#include <deque>
#include <exception>
#include <set>
#include <utility>

namespace wirebird::load {

namespace {

/// Messages are verified after about this time at the latest, long before they expire.
constexpr nanoseconds unverified_time_max = message_lifetime / 20;
constexpr nanoseconds unlimited_time = std::numeric_limits<nanoseconds>::max() / 4;

/// The warm-up or the measurement. It ends when its time or its messages are used up.
struct run_phase {
  run_phase(bool measures, nanoseconds time, std::uint64_t messages)
      : is_measured(measures), time_left(time), quota(messages) {}

  bool is_measured;
  nanoseconds time_left;
  message_quota quota;
};

class jetstream_run {
 public:
  explicit jetstream_run(const options& settings)
      : settings_(settings), usage_(settings), stream_(settings), placement_(settings) {
    if (settings.count != 0) {
      phases_.emplace_back(true, unlimited_time, settings.count);
      return;
    }
    if (settings.warm_up > 0) add_phase(false, settings.warm_up);
    add_phase(true, settings.duration);
  }

  /// throws: start_error for an obstacle before the load.
  void run(report& out) {
    const auto running = settings_.control->delay_exit();
    std::exception_ptr obstacle;
    std::vector<std::string> faults;
    try {
      measure();
    } catch (const wrong_messages&) {
      // The counts in the report say what was wrong.
    } catch (const silent_stream& error) {
      if (const auto cause = stream_.diagnose()) faults.push_back(*cause);
      faults.emplace_back(error.what());
    } catch (const run_fault& error) {
      faults.emplace_back(error.what());
    } catch (const std::exception& error) {
      if (!has_begun_) obstacle = std::current_exception();
      faults.emplace_back(error.what());
    }
    const auto leftover = stream_.may_exist() ? stream_.remove() : std::nullopt;
    settings_.control->show_progress("");
    if (obstacle) std::rethrow_exception(obstacle);
    sum_->broken = std::move(faults);
    add_figures(out);
    if (leftover) out.fault(*leftover);
  }

 private:
  void add_phase(bool is_measured, nanoseconds time) {
    const double rate = settings_.jetstream.rate;
    if (rate == 0) {
      phases_.emplace_back(is_measured, time, message_quota::unlimited);
      return;
    }
    // Overdue calls may still start for a while. The warm-up just ends.
    phases_.emplace_back(
        is_measured, time + (is_measured ? catch_up_time(settings_) : 0),
        static_cast<std::uint64_t>(std::max(std::llround(seconds_of(time) * rate), 1LL)));
  }

  void measure() {
    allow_connections(std::uint64_t{settings_.jetstream.clients} + 1);
    connection_poller poller(settings_.control.get());
    caller admin(poller, settings_, settings_.server(), 0);
    if (const std::int64_t limit = admin.link.info().max_payload;
        limit > 0 && std::cmp_less(limit, settings_.message_bytes()))
      refuse("--size", std::to_string(settings_.size_bytes),
             "the server's max_payload is only " + std::to_string(limit) + " bytes");
    const workload_context context{settings_, stream_, admin, faults_};
    load_ = settings_.mode == run_mode::consume  ? new_consume_load(context)
            : settings_.mode == run_mode::kv     ? new_kv_load(context)
            : settings_.mode == run_mode::object ? new_object_load(context)
                                                 : std::make_unique<workload>(context);
    load_->create();
    placement_.find_leader(load_->leader(), admin.link);
    sum_ = run_on_threads(settings_, settings_.jetstream.clients, usage_, [&](load_thread& thread) {
      if (thread.index() == 0) return take_part(thread, poller);
      connection_poller own(settings_.control.get());
      take_part(thread, own);
    });
    verify();
    load_->finish();
  }

  /// Connects the thread's clients, and waits until each of their nodes knows the stream.
  void connect(load_thread& thread, connection_poller& poller, std::deque<caller>& clients) {
    std::set<std::string> nodes;
    for (std::uint32_t i = 0; i < settings_.jetstream.clients; ++i) {
      if (!thread.owns(i)) continue;
      client_connection& link =
          clients.emplace_back(poller, settings_, placement_.server_of(i), i).link;
      placement_.add(link.info());
      if (nodes.insert(link.info().server_id).second) load_->reach(link);
    }
  }

  void take_part(load_thread& thread, connection_poller& poller) {
    constexpr nanoseconds waiting_interval = 1'000'000;
    const std::function<void()> answer_pings = [&] {
      poller.poll(thread.patience(waiting_interval));
    };
    std::deque<caller> clients;
    connect(thread, poller, clients);
    std::vector<caller*> members;
    members.reserve(clients.size());
    for (caller& each : clients) members.push_back(&each);
    call_loop loop(settings_, members, faults_, [&thread] { return thread.is_stopped(); });
    const double own_rate = settings_.jetstream.rate * static_cast<double>(clients.size()) /
                            settings_.jetstream.clients;
    const double interval_ns = own_rate > 0 ? 1e9 / own_rate : 0;
    const bool is_first = thread.index() == 0;
    thread.meet(answer_pings);
    if (is_first) load_->begin();
    nanoseconds due_in = 0;  // a stop of the clock does not forgive overdue calls
    for (bool was_measured = false;;) {
      if (is_first) prepare_pass();
      thread.meet(answer_pings);
      if (phases_.empty()) return;
      run_phase& phase = phases_.front();
      const std::unique_ptr<call_source> source = load_->new_source(thread.index());
      const bool is_measured = phase.is_measured;
      if (std::exchange(was_measured, is_measured) != is_measured)
        due_in = std::llround(interval_ns);
      if (is_measured) thread.begin_accounting();
      const nanoseconds start = thread.meet(answer_pings);
      if (is_measured) thread.mark_begin({});
      const call_loop::result done =
          loop.run(*source, {phase.quota, pending_calls_of(settings_),
                             start + std::min(phase.time_left, unverified_time_max), interval_ns,
                             due_in, is_measured ? &thread.result() : nullptr});
      due_in = done.next_due_in;
      const nanoseconds end = thread.meet(answer_pings);
      if (is_measured) {
        thread.mark_end({0, done.messages});
        thread.end_accounting();
      }
      if (is_first) phase.time_left -= end - start;
    }
  }

  /// Drops the phases that are over, and makes the workload ready for the next pass.
  void prepare_pass() {
    while (!phases_.empty() &&
           (phases_.front().time_left <= 0 || phases_.front().quota.left() == 0)) {
      if (settings_.jetstream.rate > 0) unsent_ = phases_.front().quota.left();
      phases_.pop_front();
    }
    if (phases_.empty()) return;
    if (has_begun_ && (load_->is_exhausted() || now_ns() - renewed_at_ > unverified_time_max)) {
      verify();
      if (phases_.front().is_measured) ++clock_stops_;
    }
    if (!needs_verification_) {
      nanoseconds time = 0;
      for (const run_phase& each : phases_) time += each.time_left;
      settings_.control->show_progress("preparing the stream");
      load_->renew(time, phases_.back().quota.left());
      renewed_at_ = now_ns();
    }
    needs_verification_ = has_begun_ = true;
    settings_.control->show_progress(phases_.front().is_measured ? "measuring" : "warming up");
  }

  void verify() {
    settings_.control->show_progress("verifying");
    load_->verify();
    needs_verification_ = false;
  }

  void add_settings(report& out) const {
    const jetstream_options& wanted = settings_.jetstream;
    out.add("threads", std::uint64_t{std::min(settings_.threads, wanted.clients)});
    out.add("clients", std::uint64_t{wanted.clients});
    out.add("pending", std::uint64_t{pending_calls_of(settings_)});
    if (load_) load_->add_settings(out);
    out.add("size_bytes", std::uint64_t{settings_.size_bytes});
    if (settings_.subjects > 1) out.add("subjects", std::uint64_t{settings_.subjects});
    out.add("replicas", std::uint64_t{wanted.replicas});
    out.add("storage", wanted.storage());
    out.add("domain", excerpt_of(wanted.domain));
    if (wanted.domain.empty()) out.hide_last_from_text();
    out.add("stream", stream_.name());
    out.add("max_bytes", stream_.max_bytes());
    placement_.add_to(out);
    if (wanted.rate > 0) out.add("wanted_per_second", wanted.rate);
  }

  void add_figures(report& out) {
    tally& sum = *sum_;
    add_settings(out);
    const double rate =
        sum.seconds > 0 ? static_cast<double>(sum.measured.delivered) / sum.seconds : 0;
    out.add("measured_seconds", sum.seconds);
    out.add("messages_per_second", rate);
    out.add("bytes_per_second", rate * static_cast<double>(settings_.size_bytes));
    out.add("measured_messages", sum.measured.delivered);
    const bool is_paced = settings_.jetstream.rate > 0;
    sum.unsent = phases_.empty() ? unsent_ : 0;
    if (is_paced) count_unsent(settings_, sum);
    add_latency(out, "latency", sum.latency, is_paced);
    if (load_) load_->add_results(out);
    usage_.add_to(out, sum.seconds, sum.measured.delivered);
    if (is_paced)
      judge_fixed_rate(settings_, sum, "calls could not be made", " with so many --pending", out);
    else
      judge_closed_loop(sum.generator, out);
    out.add("clock_stops", clock_stops_);
    out.add("verified_messages", load_ ? load_->verified_messages() : 0);
    std::string leftovers;
    for (const std::string& each : stream_.leftovers())
      leftovers += (leftovers.empty() ? "" : ",") + each;
    out.add("streams_of_other_runs", leftovers);
    if (leftovers.empty()) out.hide_last_from_text();
    sum.sequence = {faults_.lost, faults_.duplicated, faults_.reordered};
    sum.garbled = faults_.garbled;
    add_message_faults(settings_, sum, out);
    out.add("unanswered", faults_.unanswered.load());
    if (faults_.unanswered > 0)
      out.fault(std::to_string(faults_.unanswered) + " calls without a response");
  }

  const options& settings_;
  usage_meter usage_;
  own_stream stream_;
  client_placement placement_;
  fault_counts faults_;
  std::unique_ptr<workload> load_;  ///< after measure(), only its figures may be read
  std::unique_ptr<tally> sum_ = std::make_unique<tally>();
  // Only the first thread changes the rest, while the others wait.
  std::deque<run_phase> phases_;
  bool has_begun_ = false;
  bool needs_verification_ = false;
  nanoseconds renewed_at_ = 0;
  std::uint64_t clock_stops_ = 0;
  std::uint64_t unsent_ = 0;
};

}  // namespace

void run_jetstream(const options& settings, report& out) {
  jetstream_run(settings).run(out);
}

}  // namespace wirebird::load
