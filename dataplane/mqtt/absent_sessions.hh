#pragma once

#include "dataplane/mqtt/vocabulary.hh"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <utility>

namespace wirebird::mqtt {

class last_will;

/// What has to become of the will of a session without a connection. Without a `source`, a will
/// that is `stored` only has to leave the record. If it has neither, the record's will is
/// published.
struct delayed_will {
  std::shared_ptr<last_will> source{};
  instant due = never;     ///< `never`: there is nothing to do
  std::size_t stored = 0;  ///< the digest_of_will() that the record may have; 0: it has none
};

/// returns: 0 if the record has no will.
[[nodiscard]] inline std::size_t digest_of_will(const session_record& of) noexcept {
  return of.will.empty() ? 0 : std::hash<std::string>()(of.will) | 1U;
}

/// The timers of sessions without a connection: at most one will and one expiry for each client ID.
/// A timer has an effect only if the record of its session is still the same. Several servers may
/// watch a stored will, and the one that first claims the record publishes it.
class absent_sessions {
 public:
  static constexpr duration retry_interval = 2s;

  explicit absent_sessions(mqtt_store& store) noexcept : store_(store) {}

  /// `expiry`: in Unix milliseconds, or 0. Without memory, the will is published at once, and the
  /// session expires at its next login or after a restart.
  void watch(const std::string& hash, std::uint64_t sequence, std::uint64_t expiry,
             delayed_will = {});
  /// A connection that resumes the session in time discards the will. Any other one publishes it.
  void on_successor(std::string_view hash, bool resumes);
  /// Some connection has written the record with this sequence.
  void on_claim(std::string_view hash, std::uint64_t sequence);
  /// mqtt_session::finish_absent() has claimed the record, and now answers for its will.
  void on_finished(std::string_view hash);
  /// Publishes the wills that no server would publish after their delay.
  void prepare_shutdown();

 private:
  struct entry {
    std::uint64_t sequence;
    instant expires_at;
    delayed_will will;
    instant check_at{};       ///< its key in `checks_`
    bool is_claimed = false;  ///< the next claim may be that of finish_absent()
  };
  using entry_map = std::map<std::string, entry, std::less<>>;

  void erase(entry_map::iterator);
  void publish_delayed(delayed_will&);
  void end_delay(const std::string& hash);
  void schedule(const std::string& hash, instant not_before);
  void check_later();
  void check(const std::string& hash);
  void on_record(const std::string& hash, const api_response&);

  mqtt_store& store_;
  entry_map entries_;
  std::set<std::pair<instant, std::string>> checks_;
  bool will_check_ = false;
  bool is_shutting_down_ = false;
};

}  // namespace wirebird::mqtt
