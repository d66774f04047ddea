#pragma once

#include "dataplane/mqtt/mqtt_store.hh"

namespace wirebird::mqtt {

/// Gets a connection its session. It waits for earlier CONNECTs to this server, loads the record,
/// waits until the owner of the record has finished, and claims the record by writing it.
class session_opener : session_part {
 public:
  session_opener(mqtt_session& of, bool starts_clean) noexcept
      : session_part(of), starts_clean_(starts_clean) {}

  /// The first step. The last one is mqtt_session::accept(), which destroys this object.
  void wait_for_turn();

  std::map<std::string, std::uint64_t> claims;  ///< of any connection: the latest in each domain

 private:
  void load();
  void on_record(const stream_message&);
  void ask_owner(const std::string& owner, std::uint64_t sequence, instant since, duration timeout,
                 const continuation& when_free);
  /// returns: false if it has closed the client.
  [[nodiscard]] bool may_wait_longer();
  /// The device has ended, and will not send the input again that is still unread.
  [[nodiscard]] bool has_last_input() const;
  [[nodiscard]] bool is_flapping() const;
  void refuse_as_flapping();
  void claim(std::uint64_t replaced, const std::optional<session_record>& old);
  void publish_abandoned_will(const continuation& next);
  void discard(const session_record&);
  void retry(std::string_view action, const api_response&);

  const bool starts_clean_;
  const instant refuse_at_ = store_.deadline(3);  ///< limits the wait for all predecessors
  instant give_up_at_{};                          ///< limits the retries of JetStream requests
  /// A clean session leaves no record, so the first attempt saves the load. Behind links, the
  /// conflict of a wrong guess would cost a longer round trip than the load.
  bool expects_no_record_ = starts_clean_ && record_.is_clean && !worker_.has_links();
  std::string unreachable_owner_;
  std::shared_ptr<last_will> abandoned_will_;  ///< of a connection whose server is gone
};

}  // namespace wirebird::mqtt
