#pragma once

#include "dataplane/mqtt/copy_matcher.hh"
#include "dataplane/mqtt/subscribe_job.hh"

namespace wirebird::mqtt {

/// The JetStream consumers of one session, one for each subscription with QoS 1 or 2 that is not
/// shared. A consumer exists before a stored record names it, and is deleted after none does.
class session_consumers : session_part {
 public:
  using session_part::session_part;

  /// Creates or renews the consumer, and adds it to the record if that succeeds. Calls `done`
  /// unless the client has gone.
  void create(const filter_part&, const continuation& done);
  void drop(const std::string& sid);
  /// The subscription gets QoS 0. Its consumer stays until its messages are delivered, which
  /// watch_backlog() finds out. Calls `done` when the record has the end of the backlog.
  void keep_backlog(const std::string& sid, bool watches, const continuation& done);
  void watch_backlog(const std::string& sid, std::uint64_t last, duration pause = 100ms);
  /// returns: an empty text if the subscription has no consumer.
  [[nodiscard]] std::string name_of(const std::string& sid) const;
  /// returns: the names of all consumers if this is a clean session with a client.
  [[nodiscard]] std::vector<std::string> clean_names() const;
  /// Creates those consumers again, which does no harm to existing ones.
  void restore_clean();

  /// Starts the deliveries of the subscription, also of a shared one. `resumes`: as in
  /// delivery_order::start().
  void listen(const std::string& sid, bool resumes = false);
  void stop_listening();
  /// Whether the client may get the stored messages of the subscription.
  [[nodiscard]] bool is_permitted(const std::string& sid) const;
  /// returns: the QoS that the subscription gives the message with this sequence.
  [[nodiscard]] std::uint8_t qos_of(const std::string& sid, std::uint64_t sequence) const;
  /// As client_dialect::offer(), for a message that the consumer may deliver too.
  [[nodiscard]] bool on_live(const broker::live_message&, stored_copy);
  /// Counts a copy of a message, if any copy of this subscription may need pairing.
  void count_copy(std::string_view sid, copy_event, const internal_message& = {});

  /// Whether the stored record has other consumers than the present one.
  [[nodiscard]] bool has_changed() const noexcept {
    return !unsaved_.empty() || !obsolete_.empty();
  }
  /// returns: the handler for the response to the write of the record that begins now.
  [[nodiscard]] response_handler begin_write();
  // After the end of the client.
  void delete_unsaved(int attempts = 60);
  void delete_all();

  instant history_complete_at{};  ///< until then, an earlier connection may have got a stored copy

 private:
  [[nodiscard]] consumer_record new_consumer(const filter_part&) const;
  [[nodiscard]] bool are_too_many() const;
  void request(const std::string& sid, const consumer_record&, response_handler = ignore_response);
  void renew_later();
  [[nodiscard]] copy_matcher& copies_of(std::string_view sid);

  std::map<std::string, consumer_record> requested_;  ///< new ones, by sid
  std::vector<std::string> unsaved_;                  ///< sids that no written record has
  std::vector<std::string> obsolete_;                 ///< names to delete after the next write
  std::map<std::string, std::shared_ptr<copy_matcher>, std::less<>> copies_;  ///< by sid
  std::size_t awaited_copies_ = 0;  ///< stored ones, see count_copy()
  std::uint64_t pubrel_listener_ = 0;
  bool will_renew_ = false;
};

}  // namespace wirebird::mqtt
