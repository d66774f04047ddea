#include "perf/load/jetstream/call_loop.hh"

#include "dataplane/base/check.hh"
#include "perf/load/jetstream/api.hh"
#include "perf/load/jetstream/errors.hh"
#include "perf/load/run/schedule.hh"
#include "perf/load/wire/client_set.hh"

#include <algorithm>
#include <charconv>
#include <utility>

namespace wirebird::load {

namespace {

/// A client starts no call while so much of its output waits, which bounds the run's memory.
constexpr std::size_t queued_bytes_max = 256 * 1024;
/// This is twice the buffer of nats.go. The server can begin while the rest of a window is written.
constexpr std::size_t write_bytes = 64 * 1024;
/// A wait is this short so that it notices an interruption, and the end of another thread.
constexpr nanoseconds loop_poll_interval = 10'000'000;

}  // namespace

std::uint32_t message_quota::take(std::uint32_t wanted) {
  std::uint64_t left = left_;
  std::uint64_t taken = 0;
  do {
    taken = std::min<std::uint64_t>(left, wanted);
  } while (!left_.compare_exchange_weak(left, left - taken));
  return static_cast<std::uint32_t>(taken);
}

call_loop::call_loop(const options& settings, std::vector<caller*> clients, fault_counts& faults,
                     std::function<bool()> is_stopped)
    : settings_(settings),
      clients_(std::move(clients)),
      faults_(faults),
      is_stopped_(std::move(is_stopped)) {
  for (caller* const each : clients_)
    each->link.on_message = [this, each](const received_message& got) { on_message(*each, got); };
}

call_loop::~call_loop() {
  for (caller* const each : clients_) each->link.on_message = nullptr;
}

call_loop::result call_loop::run(call_source& source, const call_limits& limits) {
  WIREBIRD_ASSERT(open_ == 0 && !clients_.empty());
  source_ = &source;
  limits_ = &limits;
  started_ = messages_ = 0;
  held_back_since_ = 0;
  ended_at_.reset();
  progress_at_ = now_ns();
  first_due_at_ = progress_at_ + limits.first_due_in;
  for (caller* const each : clients_) enqueue(*each);
  const std::function<void()> refill = [this] { start_calls(); };
  for (start_calls(); open_ > 0 || !ready_.empty() || !blocked_.empty(); start_calls()) {
    if (is_stopped_ && is_stopped_()) throw run_fault("another thread has failed");
    // After a pause of this process, the responses that have arrived meanwhile are read first.
    const nanoseconds before = now_ns();
    clients_.front()->link.poller().poll(poll_timeout(), refill);
    if (faults_.any()) throw wrong_messages();
    if (open_ > 0 && before - progress_at_ > settings_.drain) fail_for_silence();
    ready_.insert(ready_.end(), blocked_.begin(), blocked_.end());
    blocked_.clear();
  }
  return {messages_, next_due_at() - ended_at_.value_or(now_ns())};
}

nanoseconds call_loop::next_due_at() const {
  return first_due_at_ +
         static_cast<nanoseconds>(static_cast<double>(started_) * limits_->interval_ns);
}

void call_loop::enqueue(caller& client) {
  if (client.is_queued || client.calls.size() >= limits_->pending) return;
  client.is_queued = true;
  ready_.push_back(&client);
}

void call_loop::start_calls() {
  const bool is_first = started_ == 0;
  while (true) {
    const nanoseconds now = now_ns();
    const bool is_over = (now >= limits_->end && !is_first) || limits_->quota.left() == 0;
    if (is_paced() && !is_over && next_due_at() > now) return;
    note_back_pressure(now, ready_.empty());
    if (ready_.empty()) return;
    caller& client = *ready_.front();
    ready_.pop_front();
    if (!is_over && client.link.queued_bytes() >= queued_bytes_max) {
      blocked_.push_back(&client);
      continue;
    }
    client.is_queued = false;
    if (!is_over && take_turn(client, now))
      enqueue(client);
    else if (!ended_at_)
      ended_at_ = now;
  }
}

void call_loop::note_back_pressure(nanoseconds now, bool is_held_back) {
  if (!is_paced() || limits_->measured == nullptr) return;
  if (held_back_since_ != 0)
    limits_->measured->held_back_seconds += seconds_of(now - held_back_since_);
  held_back_since_ = is_held_back && !ended_at_ ? now : 0;
}

bool call_loop::take_turn(caller& client, nanoseconds now) {
  std::size_t count = limits_->pending - client.calls.size();
  if (is_paced()) {
    // The ready clients share the overdue calls.
    const double overdue =
        static_cast<double>(now - next_due_at()) / limits_->interval_ns / source_->batch();
    count = std::min(count, 1 + static_cast<std::size_t>(overdue) / (ready_.size() + 1));
  }
  bool has_more = true;
  do {
    const nanoseconds due_at = is_paced() ? next_due_at() : now;
    has_more = start_call(client, due_at);
    if (has_more && is_paced() && limits_->measured != nullptr)
      limits_->measured->lateness.record(now - due_at);
  } while (has_more && --count > 0 && client.link.queued_bytes() < write_bytes);
  client.link.flush();
  return has_more;
}

bool call_loop::start_call(caller& client, nanoseconds due_at) {
  const std::uint32_t granted = limits_->quota.take(source_->batch());
  if (granted == 0) return false;
  std::optional<open_call> call =
      source_->start(client, std::to_string(client.next_number), granted);
  if (const std::uint32_t unused = granted - (call ? call->missing : 0)) limits_->quota.add(unused);
  if (!call) return false;
  call->due_at = due_at;
  client.calls.push_back(*call);
  ++client.next_number;
  started_ += call->missing;
  if (open_++ == 0) progress_at_ = now_ns();
  return true;
}

nanoseconds call_loop::poll_timeout() const {
  if (settings_.spin) return 0;
  if (!is_paced() || ready_.empty()) return loop_poll_interval;
  return sleep_before(next_due_at() - now_ns());
}

open_call* call_loop::call_for(caller& client, const received_message& message) const {
  const std::optional<std::string_view> token = client.link.token_of(message.subject);
  // A consumer's message has its own subject, and counts for the oldest fetch.
  if (!token) {
    const bool is_fetching = !client.calls.empty() && client.calls.front().kind == call_kind::fetch;
    return is_fetching ? &client.calls.front() : nullptr;
  }
  std::uint64_t number = 0;
  if (std::from_chars(token->begin(), token->end(), number).ptr != token->end()) return nullptr;
  const std::uint64_t index = number - (client.next_number - client.calls.size());
  if (index >= client.calls.size() || client.calls[index].missing == 0) return nullptr;
  return &client.calls[index];
}

void call_loop::on_message(caller& client, const received_message& message) {
  open_call* const call = call_for(client, message);
  if (call == nullptr) {
    if (client.link.token_of(message.subject).value_or("").starts_with(api_token_mark)) return;
    ++faults_.duplicated;
    throw run_fault("a message came that no call waited for, on " + excerpt_of(message.subject));
  }
  source_->check(client, *call, message);
  progress_at_ = now_ns();
  if (source_->goes_on(client)) return;
  ++messages_;
  if (limits_->measured != nullptr) {
    limits_->measured->latency.record(progress_at_ - call->due_at);
    source_->on_measured(call->kind, progress_at_ - call->due_at);
  }
  if (--call->missing > 0) return;
  --open_;
  while (!client.calls.empty() && client.calls.front().missing == 0) client.calls.pop_front();
  enqueue(client);
}

void call_loop::fail_for_silence() const {
  for (const caller* const client : clients_)
    for (const open_call& each : client->calls)
      (each.kind == call_kind::fetch ? faults_.lost : faults_.unanswered) += each.missing;
  throw silent_stream("nothing more arrived within the time of --drain");
}

}  // namespace wirebird::load
