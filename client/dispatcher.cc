#include "client/dispatcher.hh"

#include "client/jetstream/bucket_watch.hh"
#include "client/jetstream/consumer_reader.hh"

#include <algorithm>
#include <utility>

namespace wirebird::client {

dispatcher::dispatcher(call_transport& transport, const connect_settings& settings)
    : calls_(transport, settings),
      store_(calls_, settings),
      readers_{transport, calls_, settings} {}

std::uint64_t dispatcher::consume(std::string_view stream, std::string_view consumer,
                                  std::uint32_t batch) {
  return add(std::make_unique<consumer_reader>(readers_, stream, consumer, batch));
}

std::uint64_t dispatcher::watch(std::string_view bucket, std::string_view keys) {
  return add(std::make_unique<bucket_watch>(readers_, bucket, keys));
}

std::uint64_t dispatcher::add(std::unique_ptr<reader> made) {
  const std::uint64_t id = made->id();
  by_id_.emplace(id, std::move(made));
  return id;
}

reader* dispatcher::reader_of(std::uint64_t id) const noexcept {
  const auto found = by_id_.find(id);
  return found != by_id_.end() ? found->second.get() : nullptr;
}

void dispatcher::on_unsubscribe(std::uint64_t id) {
  if (const auto ended = by_id_.extract(id)) ended.mapped()->leave();
}

bool dispatcher::on_arrival(const operation& message) {
  if (is_reply(message)) return calls_.on_reply(message) != nullptr;
  if (reader* const to = reader_of(message.subscription)) to->on_arrival();
  return true;
}

std::optional<wirebird_status> dispatcher::take_message(const operation& message) {
  if (!is_reply(message)) {
    reader* const to = reader_of(message.subscription);
    return to == nullptr || to->take(message.message) ? std::optional(WIREBIRD_OK) : std::nullopt;
  }
  call* const answered = calls_.on_reply(message);
  if (answered == nullptr) return std::nullopt;
  outcome_.reset(answered->tag, message.message);
  try {
    if (!store_.finish(*answered, outcome_)) return std::nullopt;
  } catch (const std::bad_alloc&) {
    outcome_.status = WIREBIRD_UNKNOWN;  // the reply is gone, but the call must have its outcome
  }
  return conclude(*answered);
}

std::optional<wirebird_status> dispatcher::conclude(call& ended) {
  const bool is_of_reader = ended.step == call_step::for_reader;
  calls_.release(ended);
  subscription_ = 0;
  if (!is_of_reader) return WIREBIRD_OUTCOME;
  if (reader* const to = reader_of(outcome_.tag)) to->on_outcome(outcome_);
  return std::nullopt;
}

std::optional<wirebird_status> dispatcher::take_event() {
  while (call* const failed = calls_.table().first_failed()) {
    outcome_.reset(failed->tag, {});
    outcome_.fail(failed->failure, failed->reason);
    if (const auto event = conclude(*failed)) return event;
  }
  return readers_.may_have_event ? take_reader_event() : std::nullopt;
}

std::optional<wirebird_status> dispatcher::take_reader_event() {
  for (const auto& [id, each] : by_id_) {
    subscription_ = id;
    if (each->take_caught_up()) {
      outcome_.reset(0, {});
      return WIREBIRD_CAUGHT_UP;
    }
    if (const std::optional<outcome>& why = each->failure()) {
      outcome_ = *why;
      readers_.transport.close_reader_inbox(subscription_);
      return WIREBIRD_STOPPED;
    }
  }
  readers_.may_have_event = false;
  return std::nullopt;
}

bool dispatcher::take_error(std::string_view text) {
  return std::ranges::any_of(by_id_,
                             [text](const auto& each) { return each.second->take_error(text); }) ||
         calls_.take_error(text);
}

clock::time_point dispatcher::input_deadline() const noexcept {
  const clock::time_point of_calls = calls_.table().deadline();
  // Without a server, a reader has nothing to do.
  if (of_calls <= readers_.deadline || readers_.transport.link_status() != WIREBIRD_OK)
    return of_calls;
  return readers_.deadline;
}

void dispatcher::advance(clock::time_point now) {
  calls_.advance(now);
  if (now < readers_.deadline || readers_.transport.link_status() != WIREBIRD_OK) return;
  readers_.deadline = clock::time_point::max();
  for (const auto& each : by_id_) each.second->advance(now);
}

void dispatcher::on_disconnect(std::string_view reason) {
  calls_.on_disconnect(reason);
  for (const auto& each : by_id_) each.second->on_disconnect();
}

void dispatcher::on_migration_start() noexcept {
  for (const auto& each : by_id_) each.second->on_migration();
}

void dispatcher::append_open_tags(std::vector<std::uint64_t>& to) const {
  for (const call& each : calls_.table().all())
    if (each.now != call::state::free && each.step != call_step::for_reader) to.push_back(each.tag);
}

}  // namespace wirebird::client
