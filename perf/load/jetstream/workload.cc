#include "perf/load/jetstream/workload.hh"

#include "dataplane/base/check.hh"
#include "perf/load/jetstream/errors.hh"
#include "perf/load/option_rules.hh"

#include <algorithm>

namespace wirebird::load {

namespace {

/// The default of nats.go for asynchronous publishes, and for the batch of Consume().
constexpr std::uint32_t usual_publishes_under_way = 4000;
constexpr std::uint32_t usual_fetch_size = 500;

std::uint32_t count_within_bulk_bytes(const options& settings, std::uint32_t most) {
  // Two windows of this size stay far below a server's queues for a client and for a stream.
  constexpr std::size_t bulk_bytes = 8 * 1024 * 1024;
  return static_cast<std::uint32_t>(std::clamp<std::size_t>(
      bulk_bytes / (settings.size_bytes + settings.header_lines.size()), 1, most));
}

}  // namespace

std::uint32_t pending_calls_of(const options& settings) {
  const jetstream_options& wanted = settings.jetstream;
  // The put or the get of an object waits for its end, and --pending counts its chunks.
  if (settings.mode == run_mode::object) return 1;
  if (wanted.pending != 0 || wanted.rate == 0) return std::max(wanted.pending, 1U);
  // The Consume() of nats.go overlaps two fetches.
  if (settings.mode == run_mode::consume) return 2;
  return std::max(count_within_bulk_bytes(settings, usual_publishes_under_way) / wanted.clients,
                  1U);
}

workload::workload(const workload_context& context)
    : settings_(context.settings),
      stream_(context.stream),
      admin_(context.admin),
      faults_(context.faults),
      api_(context.settings, context.admin.link),
      keys_(settings_.subjects > 1 ? settings_.subjects : 0),
      filling_window_(bulk_count(usual_publishes_under_way)) {}

std::uint64_t workload::stored_size() const {
  // A file store adds 30 bytes to the subject and the payload, and a key has up to 6.
  constexpr std::uint64_t overhead_bytes = 48;
  // The block with a Nats-Msg-Id has the stream's name and a number of up to 20 digits.
  const std::uint64_t id_bytes = settings_.jetstream.deduplicates ? 72 : 0;
  return settings_.message_bytes() + id_bytes + stream_.subject().size() + overhead_bytes;
}

std::uint32_t workload::bulk_count(std::uint32_t most) const {
  return count_within_bulk_bytes(settings_, most);
}

std::uint32_t workload::usual_batch(const pull_consumer& consumer) const {
  const std::uint32_t batch = bulk_count(usual_fetch_size);
  return consumer.batch_max != 0 ? std::min(batch, consumer.batch_max) : batch;
}

void workload::create() {
  stream_.create(api_, {stored_size(), settings_.jetstream.clients}, 0);
  open_ledger(stream_.capacity());
}

void workload::open_ledger(std::uint64_t capacity) {
  ledger_.emplace(settings_.run_key, settings_.size_bytes, capacity, settings_.payload);
  // The server has less to do while the calls under way build up and run out.
  constexpr std::uint64_t windows_min = 10;
  const jetstream_options& wanted = settings_.jetstream;
  const bool only_gets = (bit(settings_.mode) & putting) != 0 && wanted.puts_percent == 0;
  if (wanted.rate > 0 || only_gets ||
      capacity >= windows_min * wanted.clients * pending_calls_of(settings_))
    return;
  settings_.control->note("the stream at " + settings_.server().text() + " holds only " +
                          std::to_string(capacity) +
                          " messages, so the load pauses often, which lowers its rate");
}

void workload::reach(client_connection& link) const {
  api_client api(settings_, link);
  stream_.probe(api);
}

void workload::begin() {
  last_sequence_ = stream_.last_sequence(api_);
  read_back();
}

void workload::renew(nanoseconds, std::uint64_t) {
  WIREBIRD_ASSERT(ledger_->size() == 0);
  stream_.purge(api_, last_sequence_);
}

std::unique_ptr<call_source> workload::new_source(std::size_t) {
  return std::make_unique<publish_calls>(settings_, *ledger_, stream_, keys_);
}

void workload::verify() {
  read_back();
  check_sequences();
  conclude();
}

void workload::run_unmeasured(call_source& source, std::uint32_t pending) {
  message_quota quota(message_quota::unlimited);
  admin_.last_delivered = 0;
  call_loop(settings_, {&admin_}, faults_)
      .run(source, {quota, pending, now_ns() + message_lifetime});
}

void workload::fill(nanoseconds time, std::uint64_t messages) {
  filling_calls publishes({settings_, *ledger_, stream_, keys_}, now_ns() + time, messages);
  while (true) {
    run_unmeasured(publishes, filling_window_);
    if (!publishes.take_overflow()) return;
    if (filling_window_ == 1)
      throw run_fault(
          "the server's queue for the stream does not take a single message; raise its "
          "max_buffered_size");
    filling_window_ /= 2;
  }
}

void workload::check_sequences() {
  faults_.reordered += ledger_->count_reordered();
  check_count(ledger_->size());
}

void workload::check_count(std::uint64_t stored) {
  const std::uint64_t expected = last_sequence_ + stored;
  const std::uint64_t last = stream_.last_sequence(api_);
  if (last > expected) faults_.duplicated += last - expected;
}

void workload::read_back() {
  const pull_consumer reader = stream_.add_reader(api_, last_sequence_ + 1);
  api_.reach(reader.fetch_subject, invalid_fetch);
  consumer_progress progress(reader, *ledger_, faults_);
  fetch_calls fetches({&progress},
                      {{stream_.subject(), keys_},
                       usual_batch(reader),
                       false,
                       last_sequence_ + 1,
                       settings_.header_lines},
                      faults_);
  run_unmeasured(fetches, 2);
  progress.check.finish();
  stream_.remove_consumer(api_, reader);
}

void workload::conclude() {
  if (faults_.any()) throw wrong_messages();
  verified_ += ledger_->size();
  last_sequence_ += ledger_->size();
  ledger_->clear();
}

}  // namespace wirebird::load
