#pragma once

#include "dataplane/mqtt/hash_budget.hh"

#include <unordered_set>

namespace wirebird::mqtt {

/// Another server may publish a message before it knows of a new subscription, and JetStream may
/// retain that message after the subscriber's lookup. For `js_api_timeout` after a SUBSCRIBE, this
/// sends the newly retained messages of topics on which the client has received nothing. It lives
/// in mqtt_session::catch_up, and removes itself.
class retained_catch_up : session_part {
 public:
  struct filter {
    std::string subject;
    std::uint8_t qos = 0;
    std::uint64_t covered = 0;  ///< the last sequence that has been looked up
    bool has_failed = false;    ///< its lookup, so messages from before its consumer are missing
    instant until{};
  };

  using session_part::session_part;

  /// Before a SUBSCRIBE. Does nothing on a server that has no links.
  static void prepare(mqtt_session&);
  void add(const std::string& sid, filter);
  void remove(const std::string& sid) { filters_.erase(sid); }
  [[nodiscard]] bool covers(const std::string& sid) const { return filters_.contains(sid); }
  /// The lookup of a SUBSCRIBE has found this message.
  void on_loaded(std::uint64_t sequence) { remember(sequence); }
  void on_delivered(std::string_view subject) { remember(std::hash<std::string_view>()(subject)); }

 private:
  void remember(std::uint64_t key);
  void check_later();
  void load(std::uint64_t last, instant checked_at);
  void finish(std::uint64_t last, instant checked_at);

  std::map<std::string, filter> filters_;    ///< by sid
  std::unordered_set<std::uint64_t> known_;  ///< sequences, and hashes of subjects
  hash_budget budget_;
  std::uint64_t last_known_ = 0;
  duration delay_{};
  bool has_forgotten_ = false;  ///< `known_` is incomplete, so no message is sent
};

}  // namespace wirebird::mqtt
