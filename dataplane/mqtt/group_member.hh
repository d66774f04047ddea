#pragma once

#include "dataplane/mqtt/concurrency_estimate.hh"
#include "dataplane/mqtt/shared_group.hh"

namespace wirebird::mqtt {

/// One shared subscription of a connected client. JetStream pushes the messages of the group to
/// random members, however busy they are. A member sends only what fits into its window, and passes
/// the rest to members that have announced room. Members never unsubscribe to slow JetStream down,
/// because the messages that are under way then would wait for `ack_wait`.
class group_member : session_part, public std::enable_shared_from_this<group_member> {
 public:
  group_member(mqtt_session&, const std::string& sid);

  /// Reads from the consumer of the group, if that has or gets one.
  void start();
  /// Returns the waiting messages to the consumer.
  void stop();
  void update_announcement();
  /// Sends waiting messages while the window has room.
  void serve();
  /// The client has acknowledged a message of this group.
  void on_acknowledged();
  [[nodiscard]] shared_group::member description() const;

  const shared_group group;
  struct offer {
    kept_message message;
    instant offered_at;  ///< when `ack_wait` began
  };
  std::map<std::uint64_t, offer> waiting;  ///< by sequence

 private:
  [[nodiscard]] bool has_room();
  /// returns: how many messages the client may have without an acknowledgement.
  [[nodiscard]] std::size_t window();
  /// returns: the upper bound of the window, which leaves room for the other members.
  [[nodiscard]] std::size_t share();
  [[nodiscard]] bool has_recent_acknowledgement() const noexcept;
  /// Tells the other members that this one exists, and about how many messages its client has.
  void announce_load();
  /// returns: the ID of the store and the listener.
  [[nodiscard]] std::string address() const;
  /// returns: false if it has declined or discarded the message.
  [[nodiscard]] bool admits(const internal_message&);
  /// `tag`: empty if it comes from JetStream, and not from another member.
  void on_message(const internal_message&, std::string_view tag);
  void deliver(const internal_message&, instant offered_at);
  [[nodiscard]] std::vector<std::string> idle_members() const;
  /// Removes the oldest waiting message. returns: nothing if JetStream is about to repeat it.
  [[nodiscard]] std::optional<offer> take();
  void pass_on();
  void pass_to(const std::vector<std::string>& idle, const internal_message&, instant offered_at);
  void set_idle(bool);

  const std::string consumer_;
  heap_charge waiting_bytes_;
  std::uint64_t listener_ = 0;
  std::uint64_t idle_announcement_ = 0;
  std::uint64_t consumer_announcement_ = 0;
  std::uint64_t load_announcement_ = 0;
  std::size_t announced_load_ = 0;
  std::size_t share_ = 0;
  instant share_expires_at_{};
  /// The acknowledgements of the last two periods that had any, the latest first.
  std::array<std::size_t, 2> acknowledgements_{};
  instant period_began_at_{};
  concurrency_estimate concurrency_;
  std::size_t turn_ = 0;
  bool will_pass_on_ = false;
  bool may_await_batch_ = false;  ///< the client has held its messages for a whole `ack_wait`
};

}  // namespace wirebird::mqtt
