// The mode object. Each put stores a new object, and gets choose at random among the objects that
// were stored before the pass. A verification gets all objects, and the store is then purged.
#include "perf/load/jetstream/call_mix.hh"
#include "perf/load/jetstream/object_calls.hh"
#include "perf/load/jetstream/workload.hh"

#include <algorithm>
#include <deque>
#include <tuple>

namespace wirebird::load {

namespace {

class mixed_objects final : public object_calls {
 public:
  /// The gets are for the first `keys` objects of the ledger.
  mixed_objects(const object_store& store, call_mix& mix, std::uint64_t keys)
      : object_calls(store), mix_(mix), first_id_(store.ledger.first_id()), keys_(keys) {}

  std::optional<open_call> start(caller& client, std::string_view token, std::uint32_t) override {
    return mix_.start([&] { return put(client, token); },
                      [&](std::uint64_t key) { return get(client, token, first_id_ + key); },
                      keys_);
  }
  void on_measured(call_kind kind, nanoseconds time) override { mix_.record(kind, time); }

 private:
  call_mix& mix_;
  std::uint64_t first_id_;
  std::uint64_t keys_;
};

class object_puts final : public object_calls {
 public:
  object_puts(const object_store& store, std::uint64_t count) : object_calls(store), left_(count) {}

  std::optional<open_call> start(caller& client, std::string_view token, std::uint32_t) override {
    if (left_ == 0) return std::nullopt;
    --left_;
    return put(client, token);
  }

 private:
  std::uint64_t left_;
};

/// Gets each object of the ledger once.
class object_gets final : public object_calls {
 public:
  explicit object_gets(const object_store& store)
      : object_calls(store), next_(store.ledger.first_id()), end_(store.ledger.end_id()) {}

  std::optional<open_call> start(caller& client, std::string_view token, std::uint32_t) override {
    if (next_ == end_) return std::nullopt;
    return get(client, token, next_++);
  }

 private:
  std::uint64_t next_;
  std::uint64_t end_;
};

class object_load final : public workload {
 public:
  explicit object_load(const workload_context& context)
      : workload(context), threads_(call_mix::for_threads(settings_)) {
    // The client libraries cut an object into chunks of this size.
    constexpr std::int64_t usual_chunk_bytes = 128 * 1024;
    constexpr std::size_t usual_window = 16;
    const std::int64_t limit = admin_.link.info().max_payload;
    const std::uint32_t pending = settings_.jetstream.pending;
    layout_ = {settings_.size_bytes,
               static_cast<std::size_t>(limit > 0 ? std::min(limit, usual_chunk_bytes)
                                                  : usual_chunk_bytes),
               pending != 0 ? pending : usual_window};
  }

  void create() override {
    constexpr std::uint64_t usual_keys = 16;
    // This covers the subject and the store's record of a chunk, and also the metadata.
    constexpr std::uint64_t message_overhead_bytes = 128, metadata_bytes = 384;
    // A verification needs a consumer for each object, and must end before the objects expire.
    constexpr std::uint64_t puts_max = 5000;
    const jetstream_options& wanted = settings_.jetstream;
    const std::uint64_t keys_min = wanted.puts_percent == 100 ? 0 : std::max(wanted.keys, 1U);
    stream_.create(api_,
                   {layout_.size + layout_.chunks() * message_overhead_bytes + metadata_bytes,
                    keys_min + 1, keys_min + puts_max},
                   0);
    objects_to_get_ = keys_min;
    if (keys_min > 0 && wanted.keys == 0)
      objects_to_get_ = std::clamp<std::uint64_t>(stream_.capacity() / 2, 1, usual_keys);
    open_ledger(stream_.capacity());
  }
  void reach(client_connection& link) const override {
    workload::reach(link);
    api_client api(settings_, link);
    api.reach(stream_.get_subject() + stream_.probe_key(), "");
    // A nats-server announces its prefix for the API's responses with its first call. A consumer's
    // node that has not yet read this announcement drops the response to the consumer's creation.
    std::ignore = stream_.last_sequence(api);
  }
  void begin() override {
    reach(admin_.link);
    workload::begin();
  }

  void renew(nanoseconds time, std::uint64_t messages) override {
    last_sequence_ = stream_.last_sequence(api_);
    workload::renew(time, messages);
    object_puts puts(store(), objects_to_get_);
    run_unmeasured(puts, 1);
  }
  std::unique_ptr<call_source> new_source(std::size_t thread) override {
    return std::make_unique<mixed_objects>(store(), threads_[thread], objects_to_get_);
  }
  void verify() override {
    object_gets gets(store());
    run_unmeasured(gets, 1);
    check_count(ledger_->size() * (layout_.chunks() + 1));
    conclude();
  }

  void add_settings(report& out) const override {
    out.add("puts_percent", std::uint64_t{settings_.jetstream.puts_percent});
    out.add("keys", objects_to_get_);
    out.add("chunk_bytes", std::uint64_t{layout_.chunk_size});
    out.add("pending_chunks", std::uint64_t{layout_.window});
  }
  void add_results(report& out) const override { call_mix::add_sums(threads_, out); }

 private:
  [[nodiscard]] object_store store() { return {settings_, stream_, *ledger_, layout_, faults_}; }

  std::deque<call_mix> threads_;
  object_layout layout_;
  std::uint64_t objects_to_get_ = 0;
};

}  // namespace

std::unique_ptr<workload> new_object_load(const workload_context& context) {
  return std::make_unique<object_load>(context);
}

}  // namespace wirebird::load
