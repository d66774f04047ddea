#pragma once

#include "dataplane/base/intrusive_list.hh"
#include "dataplane/base/time.hh"
#include "dataplane/broker/link_class.hh"
#include "dataplane/broker/publish/peer_targets.hh"
#include "dataplane/broker/publish/publication.hh"
#include "dataplane/broker/subjects/match_result.hh"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace wirebird::broker {

class delivery;
class publisher;
class route_delivery;
struct broker_state;
struct flow_state;
struct message_origin;
struct unfinished_tag;

/// What waits while a fan-out is unfinished. The fan-outs of one waiter finish in their order.
enum class waiter : std::uint8_t {
  connection,  ///< the client or link that published it: publisher::on_fanout_finished() follows
  lane,        ///< the lane that it came from: worker_links::on_arrived_done() follows
  none,        ///< nothing; these keep their order within their account
};

/// Delivers messages to the subscribers of one account: the run to each plain subscription, then
/// each message to one member of each queue group, then the run once to every other worker that has
/// subscribers, which does the same for its own.
///
/// A worker takes `fanout_budget` steps per iteration. A fan-out that meets the end of the budget
/// continues in the next iterations, in resume(); until it is finished its publisher reads nothing,
/// so its messages keep their order. Fan-outs of up to narrow_steps are never cut, so a wide
/// fan-out does not delay narrow ones. A client that subscribes meanwhile does not get the message;
/// a subscription that is retired meanwhile is skipped. A message for a full lane waits in the same
/// way. So does a wide message from another worker, and its lane waits with it. One worker.
class fanout {
 public:
  explicit fanout(broker_state&) noexcept;
  ~fanout();
  fanout(const fanout&) = delete;
  fanout& operator=(const fanout&) = delete;

  /// returns: the number of messages, at least 1, that go to `targets` together. Not the whole run
  /// if it is too much for one iteration, if its publisher would have to wait for a subscriber in
  /// the middle, or if each message needs a queue member, or an answer, of another worker.
  [[nodiscard]] std::size_t count_together(const match_result& targets,
                                           const publication& message) const {
    return message.run.size() == 1 ? 1 : count_of_many(targets, message, true);
  }
  /// returns: whether it is finished. If not, publisher::on_fanout_finished() follows. requires: no
  /// more messages than go together. In usual_fanout.hh.
  [[nodiscard]] bool publish(publication&, match_result& targets, instant now);
  /// The same for one of several fan-outs that follow from one message. returns: the messages that
  /// a subscriber has taken or still may take.
  message_set publish_copy(publication&, match_result& targets, waiter, instant now);
  /// Whether this connection waits for the fan-out that was begun last.
  [[nodiscard]] bool holds(const publisher& one) const noexcept { return last_waiting_ == &one; }
  /// Continues unfinished fan-outs, oldest first, and sets the budget for this iteration.
  void resume(instant now);
  [[nodiscard]] bool has_unfinished() const noexcept { return !unfinished_.empty(); }
  /// Some unfinished fan-outs can continue now; the others wait for lanes.
  [[nodiscard]] bool has_work() const noexcept { return waiting_for_budget_; }
  /// returns: whether the budget has cut a fan-out since the last call, so that more output
  /// follows.
  [[nodiscard]] bool take_was_cut() noexcept { return std::exchange(was_cut_, has_work()); }
  /// returns: the number of the oldest one (subscriptions::next_walk). requires: has_unfinished().
  [[nodiscard]] std::uint64_t oldest() noexcept { return unfinished_.front().number; }
  /// The publisher is gone; its messages are still delivered.
  void forget(const publisher&) noexcept;

  /// Delivers messages from another worker to this worker's plain subscriptions. returns: whether
  /// it is finished. If not, worker_links::on_arrived_done() follows. `question`: number of the
  /// request that the other worker must hear of if no subscription is left; 0: none.
  [[nodiscard]] bool deliver_arrived(publication&, match_result& targets, unsigned from_worker,
                                     std::uint64_t question, instant now);
  /// The same after forward_to_cluster(): it includes the leaf nodes and gateways that this has
  /// found. `plain`: the message is also for plain subscriptions of clients.
  [[nodiscard]] bool deliver_arrived_to_links(publication&, match_result& targets, bool plain,
                                              unsigned from_worker, std::uint64_t question,
                                              instant now);
  /// Delivers a single message to one of this worker's members of a queue group. returns: whether
  /// one has taken it.
  [[nodiscard]] bool serve_group(publication&, std::string_view group, instant now);
  // Other servers (fanout_cluster.cc).
  /// Publishes messages that came over a link: to plain subscriptions of all workers, to the links
  /// that may get them (link_class.hh), and to one member of each group in `queues`
  /// (protocol::queue_names); nothing stands for all groups. A group without a member here is
  /// passed on. The link waits if holds() says so. requires: no more messages than go together.
  void publish_from_link(publication&, std::optional<std::string_view> queues, instant now);
  /// returns: the number of messages of a run from a link that go together; at least 1.
  [[nodiscard]] std::size_t count_from_link(const publication& message, const match_result& targets,
                                            bool for_groups) const {
    return count_of_many(targets, message, for_groups);
  }
  /// Sends a message from another worker to this worker's routes: to peers with plain subscriptions
  /// if `plain`, and to one peer for each of `groups` (crossing::take_name), of which it leaves
  /// those without a peer. deliver_arrived_to_links() has to follow for the other links.
  /// returns: whether a peer gets it for plain subscriptions.
  bool forward_to_cluster(publication&, bool plain, std::string& groups, instant now);
  /// Sends a message for a queue group without a member on this server to a peer that has one.
  /// returns: whether there is such a peer.
  [[nodiscard]] bool pass_to_cluster(publication&, std::string_view group, instant now);
  /// The same for leaf nodes and gateways, on the workers that `from` has not tried.
  [[nodiscard]] bool pass_to_links(publication&, std::string_view group, const message_origin& from,
                                   instant now);

  static constexpr std::size_t narrow_steps = 64;

 private:
  /// How far the subscribers of a message have been served.
  struct cursor {
    match_result* targets = nullptr;
    std::size_t steps = 0;  ///< plain subscriptions, then groups unless the sender chose members
    waiter waits = waiter::connection;
    bool has_unfiltered_member = false;  ///< a chosen member on another worker takes everything
    bool has_filtered_member = false;    ///< a chosen member on another worker may refuse it
    unsigned from_worker = 0;            ///< whose lane waits
    std::size_t done = 0;                ///< steps
    message_set taken = 0;               ///< messages that a subscriber has got, or another worker
    std::uint64_t question = 0;  ///< number of the request, if its publisher may have to get a 503

    [[nodiscard]] bool has_groups() const noexcept { return steps > targets->plain().size(); }
  };
  struct unfinished final : list_hook<unfinished_tag> {
    publication message;
    match_ref targets;  ///< keeps those of `at`
    cursor at;
    peer_targets remote;
    link_source source;        ///< keeps that of `message`
    std::uint64_t number = 0;  ///< see oldest()
  };

  /// A queue group that a message from a route is for.
  struct named_group {
    std::string_view name;
    group_members members;
    std::span<subscription* const> at_links;
  };
  /// Limits the link interest that may be chosen for a queue group.
  struct link_choice {
    std::uint64_t workers;       ///< others whose links count, a bit each
    const match_result* served;  ///< not null: leaves out the peers with plain interest there
  };
  static constexpr link_choice any_link{~std::uint64_t{0}, nullptr};

  /// As publish(), for any number of subscribers, wherever they are.
  [[nodiscard]] bool publish_widely(publication&, match_result& targets, instant now);
  /// Runs it, or queues it if its waiter has an unfinished one. returns: whether it is finished.
  bool run_in_order(cursor&, publication&, instant now);
  /// Continues with up to `budget`, and takes what it used from it. returns: whether it is
  /// finished.
  [[nodiscard]] bool resume(unfinished&, std::size_t& budget, instant now);
  [[nodiscard]] std::size_t narrow() const noexcept;
  [[nodiscard]] std::size_t new_budget() const noexcept;
  /// `with_groups`: queue groups get the messages too.
  [[nodiscard]] std::size_t count_of_many(const match_result&, const publication&,
                                          bool with_groups) const;
  /// returns: what one step takes from the budget of an iteration.
  [[nodiscard]] static std::size_t steps_each(bool has_groups,
                                              const protocol::publish_run&) noexcept;
  /// returns: whether all subscribers on this worker are served.
  [[nodiscard]] bool advance(cursor&, publication&, peer_targets&, std::size_t steps, instant now);
  [[nodiscard]] bool run(cursor&, publication&, instant now);
  /// Delivers each message to one member of each group, from the present step up to step `end`.
  void serve_groups(cursor&, delivery&, peer_targets&, const publication&, std::size_t end);
  /// Sends it to other workers. returns: false when it has to wait for a lane.
  [[nodiscard]] bool hand_over(cursor&, publication&, peer_targets&, instant now);
  /// Whether `remote` can still get messages: the table forgets the interest of a closed route
  /// later.
  [[nodiscard]] bool is_reachable(const subscription& remote) const noexcept;
  /// Routes of this worker that get messages, a bit each.
  [[nodiscard]] std::uint64_t open_routes() const noexcept;
  /// Delivers each message from a link to one member of each group in `queues`, or of all groups.
  /// returns: the messages that have found a member.
  message_set serve_from_link(publication&, const match_result&,
                              std::optional<std::string_view> queues, instant now);
  void pass_one_to_cluster(publication&, std::size_t index, std::string_view group, instant now);
  /// Sends it to routes of this worker and takes them out of the targets. returns: the messages
  /// that one of them has got.
  message_set send_to_routes(publication&, peer_targets&, instant now);
  // Leaf nodes and gateways (fanout_links.cc).
  [[nodiscard]] static class_set receivers_of(const publication&) noexcept;
  /// returns: the subject under which the peer gets the message; empty if it must not get it.
  /// `queue`: empty for plain subscriptions. lifetime: until the next transform of a subject.
  [[nodiscard]] std::string_view subject_at(const link_peer&, const publication&,
                                            std::string_view queue);
  /// Chooses by weight among the nearest members that may get the message. returns: null for none.
  [[nodiscard]] const subscription* choose_link(const publication&,
                                                std::span<subscription* const> members,
                                                const link_choice&);
  /// Adds such a member to the targets of the message at `index`. returns: whether there is one.
  bool serve_at_link(const publication&, std::size_t index, std::span<subscription* const> members,
                     peer_targets&, const link_choice&);
  /// Sends it to the peers of kind `link` and takes them out of the targets. returns: false when
  /// the rest has to wait for the next iteration.
  [[nodiscard]] bool send_to_links(cursor&, publication&, peer_targets&, instant now);
  [[nodiscard]] message_set send_to_link(route_delivery&, const link_peer&, bool plain,
                                         const publication&, peer_targets&);

  void finish(const cursor&, const publication&, instant now);
  void defer(const cursor&, publication&);
  void recycle(unfinished&) noexcept;

  static constexpr std::size_t idle_max = 64;

  broker_state& state_;
  flow_state& flow_;    ///< its part that deliveries need
  std::size_t budget_;  ///< steps left in this iteration
  bool was_cut_ = false;
  intrusive_list<unfinished, unfinished_tag> unfinished_;  ///< oldest first
  std::vector<std::unique_ptr<unfinished>> idle_;          ///< for reuse
  peer_targets remote_;                      ///< of the messages that are being published
  peer_targets routes_;                      ///< of a message for routes alone
  peer_targets arrived_links_;               ///< from forward_to_cluster() until the delivery
  std::vector<named_group> named_;           ///< for reuse
  std::vector<chosen_group> chosen_;         ///< for reuse
  std::string queues_;                       ///< for reuse
  const publisher* last_waiting_ = nullptr;  ///< see holds()
  std::size_t unattended_ = 0;               ///< places of unfinished fan-outs without a waiter
  std::uint64_t passes_ = 0;                 ///< of resume() over the unfinished fan-outs
  bool waiting_for_budget_ = false;
};

}  // namespace wirebird::broker
