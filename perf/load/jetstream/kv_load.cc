// The mode kv. Puts go through the keys in turn, and gets choose keys at random.
//
// Invariant: the ledger holds as many puts as the bucket keeps values. So the clock stops and each
// put is read back before a later one removes it.
#include "perf/load/jetstream/call_mix.hh"
#include "perf/load/jetstream/errors.hh"
#include "perf/load/jetstream/workload.hh"

#include <algorithm>
#include <atomic>
#include <deque>
#include <vector>

namespace wirebird::load {

namespace {

/// Direct gets. A replica may answer before it has applied the latest puts.
class key_reader {
 public:
  key_reader(const own_stream& stream, const message_ledger& ledger, std::uint64_t keys,
             fault_counts& faults)
      : subjects_{stream.get_subject(), keys}, ledger_(ledger), faults_(faults) {}

  open_call start(caller& client, std::string_view token, std::uint64_t key) {
    client.link.request(subjects_.subject_of(key, buffer_), token, "");
    return {call_kind::get, key};
  }
  /// returns: the id of the value, or nothing if the key was not found. throws: wrong_messages.
  std::optional<std::uint64_t> value_in(const open_call& call, const received_message& response) {
    if (response.status == "404") return std::nullopt;
    throw_if_status(response, "a get");
    const std::optional<std::uint64_t> id = ledger_.id_of(response.payload);
    if (id && *id % subjects_.keys == call.id) return id;
    ++faults_.garbled;
    throw wrong_messages();
  }
  [[nodiscard]] std::uint64_t keys() const { return subjects_.keys; }

 private:
  subject_rule subjects_;
  const message_ledger& ledger_;
  fault_counts& faults_;
  std::string buffer_;
};

class mixed_calls final : public call_source {
 public:
  mixed_calls(publish_calls puts, key_reader gets, const jetstream_options& wanted, call_mix& mix,
              std::atomic<std::uint64_t>& stale_misses, fault_counts& faults)
      : puts_(std::move(puts)),
        gets_(std::move(gets)),
        wanted_(wanted),
        mix_(mix),
        stale_misses_(stale_misses),
        faults_(faults) {}

  std::optional<open_call> start(caller& client, std::string_view token, std::uint32_t) override {
    return mix_.start([&] { return puts_.start(client, token, 1); },
                      [&](std::uint64_t key) { return gets_.start(client, token, key); },
                      gets_.keys());
  }
  void check(caller& client, const open_call& call, const received_message& response) override {
    if (call.kind == call_kind::publish) return puts_.check(client, call, response);
    if (gets_.value_in(call, response)) return;
    if (wanted_.replicas > 1)
      ++stale_misses_;
    else
      ++faults_.lost;
  }
  void on_measured(call_kind kind, nanoseconds latency) override { mix_.record(kind, latency); }

 private:
  publish_calls puts_;
  key_reader gets_;
  const jetstream_options& wanted_;
  call_mix& mix_;
  std::atomic<std::uint64_t>& stale_misses_;
  fault_counts& faults_;
};

/// Gets some keys once each, and notes those that do not have their last value.
class last_value_calls final : public call_source {
 public:
  last_value_calls(key_reader gets, const std::vector<std::uint64_t>& last_ids,
                   std::vector<std::uint64_t> keys)
      : gets_(std::move(gets)), last_ids_(last_ids), unasked_(std::move(keys)) {}

  std::optional<open_call> start(caller& client, std::string_view token, std::uint32_t) override {
    if (unasked_.empty()) return std::nullopt;
    const std::uint64_t key = unasked_.back();
    unasked_.pop_back();
    return gets_.start(client, token, key);
  }
  void check(caller&, const open_call& call, const received_message& response) override {
    if (gets_.value_in(call, response) != last_ids_[call.id]) outdated.push_back(call.id);
  }

  std::vector<std::uint64_t> outdated;

 private:
  key_reader gets_;
  const std::vector<std::uint64_t>& last_ids_;
  std::vector<std::uint64_t> unasked_;
};

class kv_load final : public workload {
 public:
  explicit kv_load(const workload_context& context)
      : workload(context), threads_(call_mix::for_threads(settings_)) {}

  void create() override {
    constexpr std::uint64_t usual_keys = 10'000;
    const jetstream_options& wanted = settings_.jetstream;
    keys_ = wanted.keys != 0 ? wanted.keys : usual_keys;
    history_ = history_for(keys_);
    // A cluster counts a put against max_bytes before it removes the key's oldest value.
    const stream_needs needs{2 * stored_size(), (wanted.keys != 0 ? keys_ : 1) * history_ + 1,
                             keys_ * history_ + 1};
    stream_.create(api_, needs, history_);
    keys_ = std::min(keys_, (stream_.capacity() - 1) / history_);
    open_ledger(keys_ * history_);
    last_ids_.resize(keys_);
  }
  void reach(client_connection& link) const override {
    workload::reach(link);
    api_client(settings_, link).reach(stream_.get_subject() + stream_.probe_key(), "");
  }
  void begin() override {
    reach(admin_.link);
    last_sequence_ = stream_.last_sequence(api_);
  }

  /// Fills the bucket at first, and again before values that no put replaces would expire.
  void renew(nanoseconds, std::uint64_t) override {
    if (filled_at_ && now_ns() - *filled_at_ < message_lifetime / 3) return;
    filled_at_ = now_ns();
    fill(message_lifetime, message_quota::unlimited);
    verify();
  }
  std::unique_ptr<call_source> new_source(std::size_t thread) override {
    return std::make_unique<mixed_calls>(publish_calls(settings_, *ledger_, stream_, keys_),
                                         reader(), settings_.jetstream, threads_[thread],
                                         stale_misses_, faults_);
  }
  void verify() override {
    if (ledger_->size() == 0) return;
    // Of two puts of a key that were under way together, the one that is stored later stays.
    for (std::uint64_t id = ledger_->first_id(); id < ledger_->end_id(); ++id) {
      std::uint64_t& last = last_ids_[id % keys_];
      if (id < ledger_->first_id() + keys_ || ledger_->sequence_of(id) > ledger_->sequence_of(last))
        last = id;
    }
    workload::verify();
  }
  void finish() override {
    constexpr std::uint32_t gets_under_way = 500;
    constexpr nanoseconds interval = 5'000'000;
    std::vector<std::uint64_t> keys(keys_);
    for (std::uint64_t key = 0; key < keys_; ++key) keys[key] = key;
    // A replica that lags behind gets the time of --drain to catch up.
    const nanoseconds end = now_ns() + settings_.drain;
    for (bool is_last = false; !keys.empty() && !is_last; admin_.link.poller().poll(interval)) {
      is_last = settings_.jetstream.replicas == 1 || now_ns() > end;
      last_value_calls gets(reader(), last_ids_, std::move(keys));
      run_unmeasured(gets, bulk_count(gets_under_way));
      keys = std::move(gets.outdated);
    }
    faults_.lost += keys.size();
    if (!keys.empty())
      throw run_fault(std::to_string(keys.size()) + " keys do not end with their last value");
  }

  void add_settings(report& out) const override {
    out.add("puts_percent", std::uint64_t{settings_.jetstream.puts_percent});
    out.add("keys", keys_);
    out.add("history", std::uint64_t{history_});
  }
  void add_results(report& out) const override {
    call_mix::add_sums(threads_, out);
    out.add("gets_not_found_on_a_replica", stale_misses_.load());
    if (stale_misses_ == 0) out.hide_last_from_text();
  }

 private:
  /// With few keys, a longer history keeps the clock from stopping after every few puts.
  [[nodiscard]] std::uint32_t history_for(std::uint64_t keys) const {
    constexpr std::uint64_t history_max = 64;  // of the client libraries
    constexpr std::uint64_t puts_min = 1000;
    if (settings_.jetstream.puts_percent == 0) return 1;
    const std::uint64_t under_way =
        std::uint64_t{settings_.jetstream.clients} * std::max(settings_.jetstream.pending, 1U);
    const std::uint64_t puts = std::max<std::uint64_t>(bulk_count(puts_min), 10 * under_way);
    return static_cast<std::uint32_t>(std::min((puts - 1) / keys + 1, history_max));
  }
  [[nodiscard]] key_reader reader() { return {stream_, *ledger_, keys_, faults_}; }

  std::deque<call_mix> threads_;
  std::atomic<std::uint64_t> stale_misses_{0};
  std::uint32_t history_ = 1;
  std::vector<std::uint64_t> last_ids_;  ///< by key
  std::optional<nanoseconds> filled_at_;
};

}  // namespace

std::unique_ptr<workload> new_kv_load(const workload_context& context) {
  return std::make_unique<kv_load>(context);
}

}  // namespace wirebird::load
