#pragma once

#include "dataplane/base/check.hh"
#include "dataplane/mqtt/import_quota.hh"

namespace wirebird::mqtt {

/// A replicated stream gives this answer until it has committed another copy with the same ID.
inline constexpr api_error duplicate_in_flight{10158};

/// Writes the messages that an account imports to its `$MQTT_msgs`, and repeats the writes while
/// that stream has no leader. Only one batch is under way, so a new leader gets no later message
/// before the repeated ones. Subscribers get a copy that is not stored with QoS 0.
class import_queue {
 public:
  struct entry {
    kept_message copy;
    std::string live_headers;  ///< for the delivery with QoS 0
    response_handler done;     ///< gets a failure only if `is_required`, or at a shutdown
    bool has_id = true;        ///< JetStream discards a repetition
    bool is_required = false;
    bool ignores_quota = false;
    std::uint64_t request = 0;  ///< the number of its open request, or 0
  };

  explicit import_queue(mqtt_store& store) : store_(store) {}

  /// Whether a stream may take this subject, as far as that is known without an import_queue.
  [[nodiscard]] static bool may_have_stream(const worker_services&, const broker::account_port&,
                                            std::string_view subject);
  /// Whether a copy is worth an attempt. Counts one that is not, unless the account has no stream.
  [[nodiscard]] bool accepts(const std::string& subject);
  /// Calls the handler of the entry once, and never from within this call.
  void add(entry);
  /// So much is queued that publishers should wait.
  [[nodiscard]] bool is_busy() const noexcept;
  /// requires: is_busy().
  void when_free(continuation next) {
    WIREBIRD_ASSERT(is_busy());
    publishers_.push_back(std::move(next));
  }
  /// A device has logged in on some server, which creates the stream.
  void on_login() noexcept;
  void on_reload() noexcept;

 private:
  enum class stream_state : std::uint8_t { unknown, present, missing, unreachable };

  void start_batch();
  void send_batch();
  void on_response(std::list<entry>::iterator, const api_response&);
  void watch_progress();
  void fail_for_shutdown();
  void release_publisher(entry&);
  void check_stream();
  void on_leader(bool is_reachable);
  /// Whether a link with rules may keep the batch from the stream, as far as this server knows.
  [[nodiscard]] bool may_be_blocked() const;
  void give_up(stream_state next, const api_response& cause);
  void await_recovery();
  void abandon(entry&, const api_response& cause);
  void finish(entry&, const api_response&);
  void report(counter&, std::string_view cause);

  mqtt_store& store_;
  import_quota quota_{store_, [this] { start_batch(); }};
  std::list<entry> batch_;
  std::list<entry> waiting_;
  std::size_t bytes_ = 0;  ///< of both lists
  std::vector<continuation> publishers_;
  std::map<std::string, instant> blocked_until_;  ///< subjects that do not reach the stream
  std::map<const counter*, instant> next_log_at_;
  std::string leader_;             ///< its name and the beginning of its term, at the last check
  std::uint64_t attempt_ = 0;      ///< a change cancels the open checks and timers of the batch
  std::size_t open_writes_ = 0;    ///< of the batch
  unsigned ignored_attempts_ = 0;  ///< in a row, although the stream had the same leader
  unsigned idle_checks_ = 0;       ///< by watch_progress(), since an entry was last finished
  duration commit_pause_{};
  instant next_lookup_at_{};
  stream_state state_ = stream_state::unknown;
  bool is_committing_ = false;  ///< the stream has answered this attempt, but without a result
  bool has_other_subscriber_ = false;  ///< a subject of the missing stream had a subscriber
  bool has_had_login_ = false;
  bool is_starting_ = false;
  bool is_watching_ = false;
  bool awaits_recovery_ = false;
};

}  // namespace wirebird::mqtt
