#pragma once

#include "dataplane/base/intrusive_list.hh"
#include "dataplane/base/time.hh"
#include "dataplane/base/timer_wheel.hh"
#include "dataplane/broker/connection/back_pressure/paced_link.hh"
#include "dataplane/broker/connection/output/output_context.hh"
#include "dataplane/broker/connection/output/publisher_ref.hh"
#include "dataplane/broker/limits.hh"
#include "dataplane/broker/subjects/subscription.hh"
#include "dataplane/broker/types/close_reason.hh"
#include "dataplane/broker/types/events.hh"
#include "dataplane/broker/types/summaries.hh"
#include "dataplane/stream/connection.hh"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace wirebird::auth {
struct flow_rules;
struct permissions;
struct slow_consumer_rule;
}  // namespace wirebird::auth

namespace wirebird::broker {

class client_dialect;
class client_backlog;
class back_pressure;
class reply_permits;
class subscriptions;

/// Which messages a subscriber gets, and in which form.
struct delivery_terms {
  const auth::permissions* may = nullptr;  ///< null: everything
  reply_permits* replies = nullptr;  ///< gets the reply subject of each message (`allow_responses`)
  account_state* account = nullptr;  ///< null for a link that carries all accounts
  bool echo = true;                  ///< messages that it published itself, too
  bool headers = false;              ///< HMSG; without, headers are left out
  bool traces = false;               ///< another server that understands trace headers
  bool is_control = false;           ///< it is wirebird-control: no page, limit or trace shows it
  bool is_websocket = false;         ///< it came through the WebSocket listener
  bool is_mqtt = false;              ///< it gets PUBLISH packets, and no text of the NATS protocol
  link_class link = link_class::none;
  bool is_local = false;     ///< it came through the Unix socket
  bool is_wirebird = false;  ///< the peer of a link; see protocol/route/wirebird_peer.hh
};

/// returns: the reason of a connection that its transport ended.
[[nodiscard]] close_reason close_reason_of(stream::end_reason) noexcept;

/// A connection that messages are written to, whatever protocol it speaks: its identity, its output
/// until the peer has acknowledged it, and what happens when the peer takes it too slowly.
/// Deliveries know only this class. On its worker's thread.
class subscriber : public stream::handler,
                   public flush_task,
                   public list_hook<metered_tag>,
                   public list_hook<waiting_tag> {
 public:
  subscriber(output_context&, stream::connection&, subscriber_kind, std::uint64_t id,
             instant now) noexcept;

  [[nodiscard]] std::uint64_t id() const noexcept { return id_; }
  [[nodiscard]] subscriber_kind kind() const noexcept { return kind_; }
  [[nodiscard]] const endpoint& remote() const noexcept { return remote_; }
  [[nodiscard]] virtual client_identity identity() const noexcept = 0;
  /// Its end is not decided.
  [[nodiscard]] bool is_open() const noexcept { return phase_ == phase::open; }
  [[nodiscard]] output_context& flow() const noexcept { return flow_; }
  [[nodiscard]] const delivery_terms& terms() const noexcept { return terms_; }
  /// When the peer last sent an operation other than PING and PONG.
  [[nodiscard]] instant last_input() const noexcept { return last_input_; }
  [[nodiscard]] instant last_delivery() const noexcept { return last_delivery_; }
  /// For monitoring. It includes deliveries, so it does not show that the peer is alive.
  [[nodiscard]] instant last_activity() const noexcept {
    return std::max(last_input_, last_delivery_);
  }
  [[nodiscard]] peer_timeouts timeouts() const noexcept;

  // For deliveries.
  /// Closes the outlet, so that the queue is complete and can be written to.
  [[nodiscard]] stream::send_queue& output() {
    close_outlet();
    return *output_;
  }
  [[nodiscard]] const stream::send_queue& output() const noexcept { return *output_; }
  [[nodiscard]] outlet& cursor() noexcept { return outlet_; }
  /// Opens the outlet for at least `bytes`. returns: false without memory. requires: the outlet is
  /// closed, and the connection would not lag with these bytes.
  [[nodiscard]] bool open_outlet(std::size_t bytes);
  void close_outlet() {
    if (outlet_.begin != nullptr) commit_outlet();
  }
  /// Messages were written to output(): `bytes` of headers and payload. `is_bulk`: they may wait
  /// for more before they are flushed. `received`: when their publisher's last byte had arrived.
  /// `is_shared`: the output only refers to the bytes of another connection.
  void on_delivered(std::size_t messages, std::size_t bytes, bool is_bulk, instant received,
                    instant now, bool is_shared = false) {
    count_delivered(messages, bytes, received, now);
    if (is_bulk && terms_.link == link_class::none)
      flow_.flushes.add_wide(*this, now);
    else
      flow_.flushes.add_messages(*this, is_shared ? 0 : bytes, flow_.batch.from.is_busy, now);
  }
  /// Whether a message can be flushed within the read of another connection. The client then
  /// gathers no output, and the flush cannot close it. requires: is_open().
  [[nodiscard]] bool may_flush_at_once() const noexcept {
    return !is_queued() && terms_.link == link_class::none && !has_policy() &&
           output_->pieces() + 1 < slow_consumer_eviction::long_list_pieces;
  }
  /// Sends one message of `bytes`, of which `content_bytes` are headers and payload. `write(char*)`
  /// spells it, perhaps in memory that the client can change. returns: false without memory.
  /// requires: may_flush_at_once(), and as open_outlet(). It is defined in subscriber_flush.hh.
  [[nodiscard]] bool send_at_once(std::size_t bytes, std::size_t content_bytes, instant now,
                                  const auto& write);
  /// Counts requests of the open batch to this subscription of the client, and times some. They
  /// have one reply subject, so at most one of them is timed.
  void count_requests(subscription& by, std::string_view reply, std::uint32_t count = 1) {
    if (std::uint16_t& left = by.requests_to_skip(); count <= left) [[likely]]
      left = static_cast<std::uint16_t>(left - count);
    else
      sample_request(by, reply, count - left - 1);
  }
  /// The client has got a request of the open batch.
  virtual void on_request(std::string_view /*reply*/) {}
  /// The same for a request that is written through the outlet, where `reply` lies. Only the last
  /// one of a batch counts, which end_requests() passes on. This calls nothing, because a call
  /// would cost the loop of the fan-out its registers.
  void on_request_in_outlet(std::string_view reply) noexcept {
    if (last_reply_.empty()) next_asked_ = std::exchange(flow_.batch.asked, this);
    last_reply_ = reply;
  }
  /// returns: the next subscriber in open_batch::asked.
  [[nodiscard]] subscriber* end_requests() {
    if (is_open()) on_request(last_reply_);
    last_reply_.remove_suffix(last_reply_.size());
    return next_asked_;
  }
  /// With so many bytes more in output() it lags, and its publishers have to wait.
  [[nodiscard]] bool would_lag(std::size_t more_bytes) const noexcept {
    return output_->size() + more_bytes > marks_->lag;
  }
  [[nodiscard]] bool lags() const noexcept { return is_open() && would_lag(0) && !has_policy(); }
  /// Whether more than `bytes` of its output wait because our own NIC is busy.
  [[nodiscard]] bool waits_for_nic(std::size_t bytes) const noexcept {
    return is_open() && output_->size() > bytes && connection_->waits_for_nic();
  }
  /// It has a slow-consumer policy other than `disconnect`, so no publisher waits for it.
  [[nodiscard]] bool has_policy() const noexcept { return dropping_ != nullptr; }
  /// requires: has_policy().
  [[nodiscard]] client_backlog& dropping() const noexcept { return *dropping_; }
  /// Deliveries consult it only if the subscriber lags.
  [[nodiscard]] back_pressure& overflow();
  [[nodiscard]] protocol::slow_consumer_policy policy() const noexcept;
  [[nodiscard]] drop_totals dropped() const noexcept {
    return counts_ == nullptr ? drop_totals{} : counts_->dropped;
  }
  [[nodiscard]] policy_totals totals_of_policy() const noexcept {
    return counts_ == nullptr ? policy_totals{} : counts_->totals;
  }
  /// Until this call, those totals and the pending bytes may lack the part of its value tables.
  void update_policy_statistics() noexcept;
  /// Its policy has `report_loss`.
  [[nodiscard]] bool reports_loss() const noexcept;
  /// returns: how long publishers may wait for it in one stall, or duration::max().
  [[nodiscard]] duration max_publisher_wait() const noexcept;
  /// returns: the setting that applies to it, if there is one. 0 stands for no limit.
  [[nodiscard]] std::optional<duration> publisher_wait_setting() const noexcept;
  virtual void report_stall(const publisher_stall&, instant now);
  /// It is a link to the storage engine, which is no slow consumer however much it lags.
  [[nodiscard]] bool is_engine() const noexcept { return terms_.link == link_class::inner; }
  /// It has got a message of this publisher, which wants to know how fast this subscriber is.
  void show_pace(const publisher_ref&, instant now);
  /// returns: null unless it is an open connection to a server that speaks FLOW.
  [[nodiscard]] paced_link* pacing() const noexcept { return pacing_; }
  /// Follows the messages of a batch. The peer of a paced link reports the pace of its subscribers.
  void after_messages(const open_batch& batch) {
    if (pacing_ != nullptr)
      pacing_->after_messages(batch.from, batch.now);
    else if (batch.from.is_watched()) [[unlikely]]
      show_pace(batch.from, batch.now);
  }
  /// A message did not fit: the arena has no free block.
  void on_delivery_failed(instant now);
  /// The subscription has got as many messages as its UNSUB allows.
  virtual void retire(subscription&) = 0;
  /// returns: null if it speaks the NATS protocol.
  [[nodiscard]] virtual client_dialect* dialect() const noexcept { return nullptr; }

  // For its back_pressure.
  [[nodiscard]] const backlog_marks& marks() const noexcept { return *marks_; }
  [[nodiscard]] std::uint64_t flushed_position() const noexcept { return flushed_to_; }
  /// The write deadline applies only to output behind this position, on every transport.
  [[nodiscard]] std::uint64_t taken_position() const noexcept;
  /// returns: bytes a second that it can take; 0: it does not keep up.
  [[nodiscard]] std::uint64_t shown_rate() const noexcept;
  /// Output that its transport was not offered yet does not show a slow subscriber.
  [[nodiscard]] bool is_prompt() const noexcept { return waiting_bytes() <= marks_->backlog; }
  /// Output that was flushed and is not acknowledged.
  [[nodiscard]] std::uint64_t waiting_bytes() const noexcept {
    // A transport may send output before its flush.
    return flushed_to_ - std::min(flushed_to_, output_->begin_position());
  }
  /// returns: the level of another backlog from which this connection waits as a publisher.
  [[nodiscard]] unsigned wait_level() const noexcept;
  /// returns: how long it may take no output before its publishers stop waiting for it.
  [[nodiscard]] duration patience() const noexcept;
  /// wait_level() may have risen.
  virtual void on_backlog(instant /*now*/) {}

  // For its client_backlog.
  [[nodiscard]] const backlog_marks& own_marks() const noexcept { return own_marks_; }
  void set_own_marks(const backlog_marks& marks) noexcept { marks_ = &(own_marks_ = marks); }
  /// client_backlog::refill_output() is called then, even if the peer takes nothing.
  void follow_policy_at(instant time) noexcept { flow_.timers.arm(write_watch_, time); }
  void count_dropped(const drop_totals&, instant now);
  /// Counts the memory of its output against its account, and sets its marks by what is left.
  void charge_output() noexcept;
  /// Closes it if too much is pending.
  void check_pending(instant now);
  void close_as_slow(counter&, close_reason, instant now);

  // For the flush queue and the eviction of slow consumers.
  void flush(instant now);
  /// Output that flush() has not passed to the transport yet.
  [[nodiscard]] std::size_t unflushed_bytes() const noexcept {
    return static_cast<std::size_t>(output_->end_position() - flushed_to_);
  }
  [[nodiscard]] std::uint32_t unflushed_messages() const noexcept { return unflushed_messages_; }
  /// Flushed output waits since then; the peer has acknowledged nothing of it.
  [[nodiscard]] instant waits_since() const noexcept { return progress_at_; }
  /// The memory of output that waits below an engine_window, and so is not part of output().
  [[nodiscard]] virtual std::size_t pinned_bytes_below() noexcept { return 0; }
  /// See engine_window::passed_bytes().
  [[nodiscard]] virtual std::uint64_t passed_bytes() noexcept { return 0; }
  /// Closes it to free the memory of its output.
  void evict(instant now);

  /// The last output is still sent.
  void close(close_reason, instant now);
  /// Writes a line to the log. requires: options say trace.
  void trace(std::string_view direction, std::string_view text) const;

  void on_progress(instant now) override;

  // The stages of prefetching for a delivery; see client/burst_prefetch.hh.
  void prefetch_state() const noexcept override;
  [[nodiscard]] const stream::connection* transport() const noexcept { return connection_; }

 protected:
  ~subscriber() override;

  /// Its end is decided; called once. Calls stop_output().
  virtual void on_closing(close_reason, instant now) = 0;
  void stop_output();
  /// The connection has ended.
  void forget_connection() noexcept;
  /// A filter has been put on top of the connection. requires: all output is flushed.
  void use_connection(stream::connection&) noexcept;
  [[nodiscard]] bool has_connection() const noexcept { return phase_ != phase::ended; }
  /// Messages have come or gone: the traffic insight looks at this connection when its window ends.
  void note_traffic() noexcept {
    if (!list_hook<metered_tag>::is_linked()) flow_.metered.push_back(*this);
  }
  /// After every write to output() but messages: flushes it soon, and closes the connection if too
  /// much is pending.
  void on_output(instant now);

  /// requires: an open client that has or gets a policy. returns: as client_backlog::set_rule().
  [[nodiscard]] bool set_policy(const auth::slow_consumer_rule&, subscriptions&, instant now);
  /// Its output, and the memory of its held messages.
  [[nodiscard]] std::size_t pending_bytes() const noexcept;
  /// dropped() has grown. Called within a fan-out.
  virtual void on_dropped(instant /*now*/) {}
  /// returns: null without a user.
  [[nodiscard]] virtual const auth::flow_rules* flow_rules_of_user() const noexcept {
    return nullptr;
  }

  output_context& flow_;
  stream::connection* connection_;
  paced_link* pacing_ = nullptr;
  delivery_terms terms_;
  session_traffic traffic_;
  instant last_input_;

 private:
  friend class invariant_checks;
  enum class phase : std::uint8_t { open, closing, ended };

  /// These outlive a policy that a reload removes.
  struct policy_counts {
    drop_totals dropped;
    policy_totals totals;
  };
  /// Checks that the peer still takes what was flushed.
  struct write_watch final : timer {
    explicit write_watch(subscriber& owner_) noexcept : owner(owner_) {}
    void on_timer(instant now) override { owner.on_write_watch(now); }
    subscriber& owner;
  };

  void step(instant now) final {
    if (!flow_.flushes.postpones(*this, unflushed_messages_, now)) flush(now);
  }
  void count_delivered(std::size_t messages, std::size_t bytes, instant received,
                       instant now) noexcept {
    last_delivery_ = now;
    if (unflushed_messages_ == 0 || received < unflushed_since_) unflushed_since_ = received;
    unflushed_messages_ += static_cast<std::uint32_t>(messages);
    traffic_.out_msgs += messages;
    traffic_.out_bytes += bytes;
  }
  void commit_outlet();
  /// Does all that has to precede the transport's sending of new output.
  void begin_flush(instant now);
  [[gnu::cold]] void sample_request(subscription&, std::string_view reply, std::uint32_t more);
  /// Whether no setting has changed its write deadline, or made that strict.
  [[nodiscard]] bool has_default_deadline() const noexcept;
  /// returns: how long the peer may take no output at all.
  [[nodiscard]] duration silence_max() const noexcept;
  /// Starts the write deadline if the coming flush is the one that fills the transport's buffer.
  void note_full_buffer(instant now) noexcept;
  void on_write_watch(instant now);
  void release_output_charge() noexcept;
  /// Passes on so many bytes of what its policy keeps, and drops the rest.
  void empty_policy(std::uint64_t bytes_max, instant now);

  outlet outlet_;
  std::string_view last_reply_;  ///< see on_request_in_outlet()
  subscriber* next_asked_ = nullptr;
  instant last_delivery_{};
  stream::send_queue* output_;
  const backlog_marks* marks_;     ///< the worker's, or `own_marks_`
  std::size_t charged_bytes_ = 0;  ///< see charge_output()
  instant progress_at_{};          ///< output was acknowledged, or began to wait
  std::uint64_t flushed_to_ = 0;   ///< position in output()
  instant unflushed_since_{};      ///< when the oldest unflushed message had been received
  std::unique_ptr<back_pressure> overflow_;   ///< null: it never had a backlog
  std::unique_ptr<client_backlog> dropping_;  ///< null: the policy is `disconnect`
  std::uint32_t unflushed_messages_ = 0;
  subscriber_kind kind_;
  phase phase_ = phase::open;
  write_watch write_watch_{*this};
  // A plain message touches none of the following members; see prefetch_state().
  backlog_marks own_marks_;
  account_state* charged_to_ = nullptr;
  std::uint64_t id_;
  endpoint remote_;
  std::unique_ptr<policy_counts> counts_;  ///< null: it never had a policy
};

inline bool subscriber::open_outlet(std::size_t bytes) {
  if (bytes + outlet::slack_bytes > arena::block_bytes_max) return false;
  open_batch& batch = flow_.batch;
  const auto least = static_cast<std::uint32_t>(bytes + outlet::slack_bytes);
  const bool expects_more = batch.from.is_busy && !batch.is_bulk;
  const mutable_bytes room =
      output_->reserve(least, expects_more ? std::max(least, busy_outlet_bytes) : least);
  if (room.empty()) return false;
  char* const begin = reinterpret_cast<char*>(room.data());
  char* const end = begin + std::min<std::size_t>(room.size() - outlet::slack_bytes,
                                                  marks_->lag - output_->size());
  outlet_.at = outlet_.begin = begin;
  outlet_.ends = {end, terms_.headers ? end : begin};
  batch.opened.push_back(this);
  return true;
}

}  // namespace wirebird::broker
