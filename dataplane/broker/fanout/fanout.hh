#pragma once

#include "dataplane/base/intrusive_list.hh"
#include "dataplane/broker/choice/receiver_choice.hh"
#include "dataplane/broker/delivery/batch_output.hh"
#include "dataplane/broker/delivery/link_text.hh"
#include "dataplane/broker/fanout/confirmed_fanouts.hh"
#include "dataplane/broker/limits.hh"
#include "dataplane/broker/subjects/match_result.hh"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

namespace wirebird::broker {

/// Links the unfinished fan-outs of one waiter.
struct waiter_chain {
  waiter_chain* older = nullptr;
  waiter_chain* newer = nullptr;
};

/// What waits while a fan-out is unfinished. The fan-outs of one waiter finish in their order.
enum class waiter : std::uint8_t {
  connection,  ///< the client or link that published it: publisher::on_fanout_finished() follows
  lane,        ///< the lane that it came from: worker_links::on_arrived_done() follows
  none,        ///< nothing; these keep their order within their account
};

/// The part of a plan that a message is for.
struct audience {
  /// A server that sends a message names the queue groups (protocol::queue_names). Nothing stands
  /// for all groups.
  std::optional<std::string_view> queues{};
  waiter waits = waiter::connection;
};

/// Answers a request of this worker's clients that no subscriber has taken.
class no_responders_sink {
 public:
  virtual void send_no_responders(publisher& to, std::string_view subject, std::string_view reply,
                                  instant now) = 0;

 protected:
  ~no_responders_sink() = default;
};

/// Delivers the items of clients, links and lanes within one account: to each plain subscription,
/// to one member of each queue group, and then to the other workers and the links.
///
/// Most messages only pass through outlets (append). The sliced fan-out takes the items that are
/// wide, large, repeated or traced, and continues wherever an outlet cannot take a message. Both
/// write to the receivers that receiver_choice names, and neither chooses any.
///
/// A wide fan-out serves narrow_steps subscribers at a time while the scheduler has time, and a
/// task continues it. Until it is finished its publisher reads nothing, so its messages keep their
/// order. A client that subscribes meanwhile does not get the message; a subscription that is
/// retired meanwhile is skipped. A message for a full lane waits in the same way. So does a wide
/// message from another worker, and its lane waits with it. A narrow fan-out is never split, but
/// its publisher or lane waits for an empty one if the step is overdue.
///
/// A lone message to hundreds of subscribers finds each of them cold, and would find it cold again
/// for the flush. So the task flushes it stride by stride. That ends as soon as anything waits for
/// the fan-out, because a further message can share the packets that are left. One worker.
class fanout final : private stream::task {
 public:
  struct collaborators {
    stream::scheduler& tasks;
    subscriptions& interest;
    worker_links& lanes;
    batch_output& output;
    receiver_choice& choice;
    route_table& routes;
    counters& counts;
    stored_message_pool& messages;
    const memory_budget& memory_use;
    flush_queue& flushes;
    const backlog_marks& marks;
    const std::unique_ptr<recent_interest>& recent;
    const bool& is_shut_down;
    admission_gates& gates;
  };
  /// How far append() has come with a message that the sliced fan-out has to finish.
  struct progress {
    std::size_t plain = 0;  ///< subscriptions that have got the message
    drawn_member member{};  ///< has not got it yet
  };

  explicit fanout(const collaborators& with) noexcept : with_(with) {
    with.choice.charge_to(untimed_);
  }
  ~fanout() override;
  /// Before the first message.
  void answer_through(no_responders_sink& sink) noexcept { no_responders_ = &sink; }

  /// Publishes an item that has entered this server on this worker. Its connection has to pause if
  /// holds() says so. returns: whether a subscriber has taken the item or still may.
  /// Messages that each need their own queue member or 503 are published until one has to wait; the
  /// item is left with their number. requires: `plan` is the result of message.match().
  bool publish(publication&, match_result& plan, const audience&, instant now);
  /// The inner loop of publish(), which readers call directly for ordinary messages; it is defined
  /// in fanout_direct.hh. `queues`: those that a route has named. returns: true if outlets have
  /// taken the message, so that nothing else has changed. Otherwise the sliced fan-out has
  /// continued, and any connection may be paused or closed, or else `queues` ends with a trail,
  /// and the link has to publish the message. requires: message.suits_outlets(),
  /// plan.is_direct(), no change of the table since the match, and no unfinished fan-out of the
  /// publisher. `IsLone`: a queue member that is the only receiver may get the message at once.
  template <bool FromRoute, bool IsLone = false>
  [[nodiscard]] bool append(publication&, match_result& plan, std::string_view queues, instant now);
  /// Sends a client's lone message without a batch, if its only receiver is a plain subscription.
  /// returns: false if append() has to follow. requires: as append(), and as
  /// client_delivery::send_lone().
  [[nodiscard]] bool send_lone(const protocol::batch_item& item, const publisher_ref& from,
                               const match_result& plan, instant now) {
    return plan.plain().size() == 1 && plan.groups() == 0 && plan.plain_peers() == 0 &&
           with_.output.clients.send_lone(*plan.plain().front(), item, from, now);
  }
  /// The same for a message from another worker, for plain subscriptions or for one `group`.
  /// returns: false if the caller has to continue from `done`.
  [[nodiscard]] bool append_arrived(publication&, const match_result& plan, std::string_view group,
                                    progress& done, instant now);
  /// Delivers an item from the lane of another worker to the links in `to`, which becomes empty,
  /// and to the plain subscriptions of `plan`, unless that is null, from number `done` on. If none
  /// takes it, the other worker hears of `question` unless that is 0. returns: false if the lane
  /// has to wait.
  [[nodiscard]] bool deliver(publication&, match_result* plan, std::size_t done, destinations& to,
                             unsigned lane, std::uint64_t question, instant now);
  /// Retries the fan-outs that wait for room on a lane. Once per iteration.
  void poll(instant now) {
    if (!blocked_.empty()) retry_blocked(now);
  }
  /// The publisher is gone; its messages are still delivered.
  void forget(const publisher&) noexcept;

  /// Whether this connection waits for the fan-out that was begun last.
  [[nodiscard]] bool holds(const publisher& one) const noexcept {
    return last_waiting_ != nullptr && last_waiting_->message.from.here == &one;
  }
  /// The repeated messages of one item may have so many bytes. An item then fits a record, its
  /// narrow fan-out is a short step, and it adds little to the output of a subscriber that lags.
  [[nodiscard]] std::size_t item_bytes_max() const noexcept {
    return std::min<std::size_t>(
        {arena::block_bytes_max, with_.lanes.record_bytes(), with_.marks.backlog});
  }
  /// Whether no message has to wait for an older one, which append() and append_arrived() require.
  [[nodiscard]] bool may_append() const noexcept { return confirmed_.empty(); }
  /// The same for finished bytes that another worker has written for a link.
  [[nodiscard]] bool may_append_to_links() const noexcept { return !confirmed_.has_links(); }
  [[nodiscard]] bool has_unfinished() const noexcept { return !unfinished_.empty(); }
  /// returns: the number of the oldest one (subscriptions::next_walk). requires: has_unfinished().
  [[nodiscard]] std::uint64_t oldest() noexcept { return unfinished_.front().number; }
  /// returns: a number between those of the unfinished fan-outs and all later ones; 0 without any.
  [[nodiscard]] std::uint64_t next_number() noexcept {
    return has_unfinished() ? with_.interest.next_walk() : 0;
  }

 private:
  friend class invariant_checks;

  /// How far the subscribers of an item have been served.
  struct cursor : selection {
    waiter waits = waiter::connection;
    std::size_t steps = 0;  ///< plain subscriptions, then groups unless the sender has named them
    std::size_t done = 0;   ///< steps
    unsigned lane = 0;      ///< the worker whose lane waits
    std::uint64_t question = 0;  ///< number of the request, if its publisher may have to get a 503
    bool has_remote_link = false;  ///< a link of another worker gets it
    bool yields_lanes = false;     ///< an older fan-out without a waiter uses the lanes first
    bool precedes_values = false;  ///< see confirmed_fanouts::entry
    bool flushes_strides = false;
    bool leaves_early = false;  ///< so a subscriber's reaction may arrive before the last step

    /// Whether the steps include queue groups, which may add destinations.
    [[nodiscard]] bool chooses_members() const noexcept {
      return steps > 0 && steps > plan->plain().size();
    }
  };
  struct age_tag;
  struct queue_tag;
  struct unfinished final : list_hook<age_tag>,
                            list_hook<queue_tag>,
                            waiter_chain,
                            confirmed_fanouts::entry {
    cursor at;
    destinations to;
    match_ref plan;                        ///< keeps that of `at`
    link_source source;                    ///< keeps that of `message`
    std::vector<std::vector<char>> names;  ///< keeps the subject, the reply and the groups in `to`
    std::size_t held_bytes = 0;            ///< counted only without a waiter
    std::uint32_t gated_bytes = 0;         ///< see admission_gates::on_stored()
    std::uint64_t number = 0;              ///< see oldest()

    [[nodiscard]] bool needs_time() const noexcept {
      return at.done < at.steps || !to.own_links.empty();
    }
    /// Copies the names, which may lie in received bytes or in the subject table. The first
    /// destinations of both lists already have copies.
    void keep_names(std::size_t own_links, std::size_t elsewhere);
  };

  [[nodiscard]] static bool wants_no_responders(const publication& message) noexcept {
    return !message.item.reply.empty() && message.from.here != nullptr &&
           message.from.here->wants_no_responders() && !message.from.has_responder;
  }
  /// A request that may need a 503 has gone to this peer.
  void note_question(const publication& message, std::uint64_t peer) const {
    if (worker_of_peer(peer) != with_.lanes.self())
      message.from.here->note_change(with_.lanes.note_question());
  }

  // fanout_direct.hh
  /// Sends the message to the plain peers of a direct plan, and to `member` unless that is null.
  template <bool FromRoute>
  [[nodiscard]] bool append_to_peers(publication&, match_result& plan, const destination* member,
                                     bool is_taken, bool asks, instant now);
  /// Writes the final bytes for a link of any worker. returns: false if the message has to take the
  /// sliced fan-out to this link. So does the next function.
  [[nodiscard]] bool append_text(const publication&, std::uint64_t peer, const link_text&,
                                 bool asks);
  [[nodiscard]] bool append_to_link(const publication&, const link_peer&, std::string_view group,
                                    bool asks);
  /// Ends append() for a queue group whose members are all behind leaf connections and gateways.
  [[nodiscard]] bool append_to_link_member(const publication&, const match_result& plan,
                                           const subscription* member, bool asks);
  /// returns: false if only `done` plain subscriptions have got the message.
  [[nodiscard]] bool append_to_plain(const publication&, const match_result&, std::size_t& done);

  // fanout.cc
  /// returns: as publish().
  bool publish_sliced(publication&, match_result& plan, const audience&, const progress& done,
                      instant now);
  /// Sends it to the destinations in `to_`, which outlets could not serve.
  void publish_to_rest(publication&, match_result& plan, bool is_taken, instant now);
  /// Sends the item to the other workers before any subscriber here can confirm repeated messages.
  /// If a lane lacks room, the item is reduced to its first message.
  void send_repeats(cursor&, publication&, instant now);
  /// Gives a value to the tables of the plan. If the item is none for some of them, the cursor gets
  /// a plan that lists their readers. returns: that plan, or nothing.
  [[nodiscard]] match_ref serve_tables(cursor&, publication&, instant now);
  /// Sends a single message to the other workers first, and decides about `flushes_strides`.
  void begin_wide(cursor&, publication&, instant now);
  /// Serves plain subscriptions whose state has left the CPU's cache.
  void serve_cold(cursor&, publication&, std::size_t begin, std::size_t end);
  /// Takes the steps up to `end`.
  void advance(cursor&, publication&, destinations&, std::size_t end);

  /// Sends the item to its destinations. returns: false when some of them have to wait.
  [[nodiscard]] bool hand_over(cursor&, publication&, destinations&);
  [[nodiscard]] bool send_to_links(cursor&, publication&, std::vector<destination>&);
  /// Sends a message to other workers that may report back to its publisher.
  [[nodiscard]] bool send_and_await(cursor&, publication&, destinations&);
  void on_not_taken(const cursor&, const publication&, instant now);

  // fanout_unfinished.cc
  /// returns: whether the fan-out is finished, and its lane may continue.
  bool run(cursor&, publication&, destinations&, instant now);
  void step(instant now) override;
  /// returns: false if the task has to give way before it continues with this.
  [[nodiscard]] bool flush_strides(unfinished&, instant now);
  void retry_blocked(instant now);
  /// returns: whether the fan-out is finished, and has been deleted.
  bool resume(unfinished&, instant now);
  /// Queues the fan-out for what it needs next, unless that is the end of an older one.
  void enqueue(unfinished&) noexcept;
  /// Asked between two strides. returns: true if the task has to continue the stored message.
  [[nodiscard]] bool yields(publication&);
  /// Takes one stride, and more while there is time. returns: whether nothing is left.
  [[nodiscard]] bool take_turn(cursor&, publication&, destinations&, instant now);
  /// Keeps the fan-out for resume(). returns: false if it was given up for lack of memory.
  [[nodiscard]] bool defer(cursor&, publication&, destinations&);
  [[nodiscard]] bool admits_unattended(const publication&) noexcept;
  [[nodiscard]] static bool may_be_confirmed(const cursor& at,
                                             const publication& message) noexcept {
    return at.waits != waiter::connection || message.item.count > 1 || at.leaves_early;
  }
  /// Whether the item could overtake one of `confirmed_`.
  [[nodiscard]] bool follows_confirmed(const cursor&, const destinations&) noexcept;
  void track_confirmed(unfinished&) noexcept;
  void enter(const cursor& at, publication& message, instant now) {
    if (at.steps > narrow_steps)
      with_.output.enter_as_bulk(message, now);
    else
      with_.output.enter(message, now);
  }
  void finish(unfinished&, instant now);

  collaborators with_;
  no_responders_sink* no_responders_ = nullptr;
  confirmed_fanouts confirmed_;
  destinations to_;                                 ///< of the item that is being published
  unfinished* last_waiting_ = nullptr;              ///< see holds()
  intrusive_list<unfinished, age_tag> unfinished_;  ///< oldest first
  intrusive_list<unfinished, queue_tag> runnable_;  ///< these wait for time
  intrusive_list<unfinished, queue_tag> blocked_;   ///< these wait for a lane, flushes or the NIC
  std::size_t unattended_ = 0;  ///< bytes of unfinished fan-outs without a waiter
  std::ptrdiff_t untimed_ = stream::policy::untimed_deliveries;  ///< until run() reads the clock
  bool was_taken_ = false;  ///< the last result of the sliced fan-out
};

}  // namespace wirebird::broker
