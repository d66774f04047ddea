#pragma once

#include "dataplane/mqtt/vocabulary.hh"

namespace wirebird::mqtt {

/// One subscription of a filter. `a/#` has two, because it also matches `a`.
struct filter_part {
  std::string subject;
  std::string sid;
  std::uint8_t qos;
  bool wants_retained = false;
};

[[nodiscard]] std::vector<filter_part> parts_of(const topic_filter&);
/// returns: the key of the subscription's filter in the session record.
[[nodiscard]] inline std::string filter_of(std::string_view sid) {
  return std::string(sid.substr(0, sid.find(' '))).append(sid.ends_with(" fwc") ? ".>" : "");
}

/// A SUBSCRIBE in progress. It adds the subscriptions, creates their consumers, stores the record,
/// waits for the other workers and sends the retained messages. New messages follow those. It lives
/// in mqtt_session::job, and removes itself.
class subscribe_job : session_part {
 public:
  using session_part::session_part;

  /// The filters of a resumed session come as one packet with the identifier 0, and so do suspended
  /// filters.
  void start(const std::vector<filter_packet>&);

 private:
  struct early_match {
    std::size_t part;
    mqtt::message message;
    std::uint64_t sequence;
  };

  [[nodiscard]] bool is_resuming() const noexcept { return requests_.front().first == 0; }
  [[nodiscard]] std::vector<filter_part> consumer_parts_of(const topic_filter&) const;
  void add_filters();
  /// Subscribes the client. returns: the reason code for SUBACK.
  [[nodiscard]] reason_code add_subscriptions(const topic_filter&);
  void request_consumers(const topic_filter&);
  /// returns: the function that ends a request which the batch waits for.
  [[nodiscard]] continuation begin_request();
  /// The same, but the request ends when all workers know what the store has subscribed to by then.
  [[nodiscard]] continuation begin_request_for_workers();
  void finish_batch();
  void set_options(const topic_filter&);
  void grant(const topic_filter&);
  void refuse(topic_filter&, reason_code);
  void load_retained();
  /// returns: whether the lookup goes on.
  [[nodiscard]] bool on_retained(std::size_t part, const mqtt::message&, std::uint64_t sequence);
  void send_retained(std::size_t part, const mqtt::message&, std::uint64_t sequence);
  void send_early_matches();
  void on_retained_loaded(const api_response&);
  void acknowledge();
  void finish();

  /// The identifier and the number of filters of each SUBSCRIBE that this combines.
  std::vector<std::pair<std::uint16_t, std::size_t>> requests_;
  std::vector<topic_filter> filters_;
  std::size_t next_ = 0;
  std::vector<std::size_t> batch_;   ///< the filters whose consumers are being created
  std::set<std::string> requested_;  ///< the sids of those consumers
  std::size_t open_requests_ = 0;
  std::vector<filter_part> granted_;
  std::vector<early_match> early_matches_;  ///< they wait until the record lists their lookup
  std::size_t early_bytes_ = 0;
  bool is_for_login_ = false;
  bool has_recorded_lookup_ = false;
  bool has_changed_ = false;
  bool has_joined_ = false;  ///< a shared subscription
  bool is_acknowledged_ = false;
};

}  // namespace wirebird::mqtt
