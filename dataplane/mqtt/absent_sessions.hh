#pragma once

#include "dataplane/mqtt/vocabulary.hh"

namespace wirebird::mqtt {

class last_will;

struct delayed_will {
  std::shared_ptr<last_will> source{};  ///< null: there is no will
  instant due{};
};

/// The timers of MQTT 5 sessions without a connection: at most one will and one expiry for each
/// client ID. A timer has an effect only if the record of its session is still the same.
class absent_sessions {
 public:
  explicit absent_sessions(mqtt_store& store) noexcept : store_(store) {}

  /// `expiry`: in Unix milliseconds, or 0. Without memory, the will is published at once, and the
  /// session expires at its next login or after a restart.
  void watch(const std::string& hash, std::uint64_t sequence, std::uint64_t expiry,
             delayed_will = {});
  /// A connection that resumes the session in time discards the will. Any other one publishes it.
  void on_successor(std::string_view hash, bool resumes);
  /// Some connection has written the record with this sequence.
  void on_claim(std::string_view hash, std::uint64_t sequence);
  /// Takes the will of a server that stops, unless the record has changed. This store becomes the
  /// owner of the record, so that the next connection asks here.
  void adopt(const std::string& hash, std::uint64_t sequence, const delayed_will&,
             const std::function<void(bool)>& done, int attempts = 5);
  /// JetStream is about to lose its quorum, so adopted wills could not be stored later.
  void publish_adopted();
  /// Passes the wills to another server, or else publishes them.
  void prepare_shutdown();

 private:
  struct entry {
    std::uint64_t sequence;
    instant expires_at;
    delayed_will will;
    instant check_at{};  ///< its key in `checks_`
  };

  void publish_delayed(delayed_will&);
  void pass_on(const std::string& hash);
  /// Rewrites the record, after which no adoption of this sequence can succeed. `done` is called
  /// once, and says whether another owner was faster.
  void revoke_transfer(const std::string& hash, std::uint64_t sequence,
                       const std::function<void(bool)>& done);
  void schedule(const std::string& hash, instant not_before);
  void check_later();
  void on_record(const std::string& hash, const api_response&);

  mqtt_store& store_;
  std::map<std::string, entry, std::less<>> entries_;
  std::set<std::pair<instant, std::string>> checks_;
  bool will_check_ = false;
  bool is_shutting_down_ = false;
};

}  // namespace wirebird::mqtt
