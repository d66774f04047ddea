// The mode consume. The stream is filled while the clock is stopped, and the measured fetches are
// themselves the reading back.
#include "perf/load/jetstream/errors.hh"
#include "perf/load/jetstream/workload.hh"

#include <algorithm>
#include <deque>
#include <limits>
#include <vector>

namespace wirebird::load {

namespace {

class consume_load final : public workload {
 public:
  explicit consume_load(const workload_context& context)
      : workload(context), batch_(context.settings.jetstream.batch) {}

  void create() override {
    workload::create();
    const jetstream_options& wanted = settings_.jetstream;
    const std::uint64_t clients = (wanted.clients + wanted.consumers - 1) / wanted.consumers;
    const std::uint64_t fetches = clients * pending_calls_of(settings_);
    const std::uint32_t batch = batch_ != 0 ? batch_ : usual_batch({});
    for (std::uint32_t i = 0; i < wanted.consumers; ++i)
      consumers_.push_back(stream_.add_consumer(api_, fetches, fetches * batch));
    const std::uint32_t batch_max = consumers_.front().batch_max;
    if (batch_ == 0) batch_ = std::min(usual_batch(consumers_.front()), batch_for_rate());
    if (batch_max != 0 && batch_ > batch_max)
      refuse("--batch", std::to_string(batch_),
             "the server limits a fetch to " + std::to_string(batch_max) + " messages");
  }
  std::string leader() const override { return consumers_.front().leader; }
  void reach(client_connection& link) const override {
    for (const pull_consumer& each : consumers_)
      api_client(settings_, link).reach(each.fetch_subject, invalid_fetch);
  }
  void begin() override {
    reach(admin_.link);
    // The consumers deliver the empty message that shows the way to the stream, unless it is
    // purged.
    workload::reach(admin_.link);
    last_sequence_ = stream_.last_sequence(api_);
    static_cast<void>(stream_.state_of(api_, consumers_.front()));
  }

  /// Fetching is about as fast as publishing, so this fills the stream for as long as the fetches
  /// shall last. If they are faster, they exhaust it and get another filling.
  void renew(nanoseconds time, std::uint64_t messages) override {
    constexpr nanoseconds filling_time_min = 20'000'000;
    constexpr nanoseconds filling_time_max = 5 * nanoseconds_per_second;
    workload::renew(time, messages);
    fill(std::clamp(time, filling_time_min, filling_time_max),
         (messages - 1) / consumers_.size() + 1);
    for (const pull_consumer& each : consumers_) progress_.emplace_back(each, *ledger_, faults_);
  }
  std::unique_ptr<call_source> new_source(std::size_t) override {
    std::vector<consumer_progress*> all;
    all.reserve(progress_.size());
    for (consumer_progress& each : progress_) all.push_back(&each);
    return std::make_unique<fetch_calls>(std::move(all), rules_for(batch_), faults_);
  }
  bool is_exhausted() const override {
    return std::ranges::all_of(
        progress_, [](const consumer_progress& each) { return each.unrequested.left() == 0; });
  }
  void verify() override {
    for (std::size_t i = 0; i < consumers_.size(); ++i) {
      fetch_calls rest({&progress_[i]}, rules_for(usual_batch(consumers_[i])), faults_);
      run_unmeasured(rest, 2);
      progress_[i].check.finish();
      if (!faults_.any()) wait_for_acknowledgements(consumers_[i]);
    }
    progress_.clear();
    check_sequences();
    conclude();
  }

  void add_settings(report& out) const override {
    out.add("consumers", std::uint64_t{settings_.jetstream.consumers});
    out.add("batch", std::uint64_t{batch_});
  }

 private:
  /// With a hundred fetches a second, a run meets every stall that is longer than 10 ms.
  [[nodiscard]] std::uint32_t batch_for_rate() const {
    const double rate = settings_.jetstream.rate;
    return rate > 0 ? std::max(static_cast<std::uint32_t>(rate / 100), 1U)
                    : std::numeric_limits<std::uint32_t>::max();
  }
  [[nodiscard]] fetch_rules rules_for(std::uint32_t batch) const {
    return {{stream_.subject(), keys_}, batch, true, last_sequence_ + 1, settings_.header_lines};
  }

  /// Acknowledgements have no response, so only the consumer's state shows that they have arrived.
  void wait_for_acknowledgements(const pull_consumer& consumer) {
    constexpr nanoseconds interval = 5'000'000;
    nanoseconds end = 0;
    for (std::int64_t least = std::numeric_limits<std::int64_t>::max();;) {
      const nanoseconds asked_at = now_ns();
      const std::int64_t open = stream_.state_of(api_, consumer).number("/num_ack_pending");
      if (open <= 0) return;
      if (open < least) end = now_ns() + settings_.drain;
      least = std::min(least, open);
      if (asked_at > end)
        throw run_fault("the consumer has not recorded " + std::to_string(open) +
                        " acknowledgements");
      admin_.link.poller().poll(interval);
    }
  }

  std::uint32_t batch_;
  std::vector<pull_consumer> consumers_;
  std::deque<consumer_progress> progress_;  ///< one for each consumer, from renew() to verify()
};

}  // namespace

std::unique_ptr<workload> new_consume_load(const workload_context& context) {
  return std::make_unique<consume_load>(context);
}

}  // namespace wirebird::load
