#pragma once

#include "dataplane/broker/api/engine_port.hh"
#include "dataplane/engine/commit/held_queue.hh"
#include "dataplane/engine/commit/reply_table.hh"
#include "dataplane/engine/commit/statistics.hh"
#include "dataplane/engine/commit/sync_waits.hh"
#include "dataplane/stream/connection.hh"

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace wirebird::engine {

class link_hold;

/// The worker's half of group commit. It holds the messages of the storage engine that say
/// something about a file stream, until the keeper has synced that stream. It is the handler of the
/// socket to the keeper. On the first worker's thread.
///
/// The engine announces interest before it says anything about a new stream, and each such line
/// makes this ask for the keeper's names. So a name that is unknown afterwards is not a file
/// stream. A link shows its ordinary messages only while they can be about one.
class output_hold final : public stream::handler {
 public:
  /// Above this, reads and log entries pass before their sync. A stalled disk then costs no more
  /// memory, and the links are still read, which every other stream depends on.
  static constexpr std::size_t early_release_bytes = 16 * 1024 * 1024;
  /// Above this, the other messages are dropped. It is room for about 200,000 acknowledgements.
  static constexpr std::size_t held_bytes_max = 64 * 1024 * 1024;

  /// Both outlive this object.
  output_hold(broker::engine_port& port, commit_statistics& statistics)
      : port_(port), statistics_(statistics) {}

  /// Takes the socket to a new keeper.
  void attach(stream::connection& keeper, instant now);
  /// Sends the requests for the messages that have arrived, and publishes the released ones.
  /// requires: no fan-out is running.
  void poll(instant now) {
    if (waits_.has_requests() || !woken_.empty()) flush(now);
  }
  /// Sees an API call or a Raft request on its way to the engine. It may be used within a fan-out.
  void on_request(std::string_view subject, std::string_view reply, std::string_view headers);
  /// As engine_port::post(), for a response that another class has held back.
  void post(std::string subject, std::string payload);

 private:
  friend class link_hold;

  /// The names in the claim may lie in `expected_`.
  struct claim_in_account {
    std::string_view account;
    storage_claim claim;
  };

  // stream::handler.
  void on_bytes(slice_queue& unread, instant now) override;
  void on_end_of_stream(instant now) override { detach(now); }
  void on_progress(instant /*now*/) override {}
  void on_ended(stream::end_reason, instant now) override;

  void on_keeper_message(const protocol::commit_message&);
  /// Without a keeper, it is unknown whether what the engine has written is on the disk.
  void detach(instant now);
  void flush(instant now);

  /// returns: whether the message is held or dropped.
  [[nodiscard]] bool takes(link_hold&, const broker::engine_message&);
  [[nodiscard]] std::optional<claim_in_account> claim_of(const broker::engine_link&,
                                                         const broker::engine_message&);
  [[nodiscard]] std::optional<storage_claim> claim_of_raft(const broker::engine_link&,
                                                           const broker::engine_message&);
  /// requires: `calls_` has the subject. returns: nothing for an error.
  [[nodiscard]] std::optional<claim_in_account> take_call(std::string_view subject,
                                                          std::string_view response);
  void note_raft_inbox(std::string_view inbox, std::string_view group);

  broker::engine_port& port_;
  commit_statistics& statistics_;
  std::vector<held_queue*> woken_;
  held_queue posted_{statistics_, woken_};
  sync_waits waits_{statistics_};
  reply_table calls_;
  reply_table raft_inboxes_;
  reply_table::expected_response expected_;  ///< of the last take_call()
  std::vector<link_hold*> links_;
  stream::connection* keeper_ = nullptr;  ///< null while there is no keeper
  std::size_t closing_sockets_ = 0;       ///< of earlier keepers, before their on_ended()
  std::string input_;                     ///< of the keeper: the beginning of a message
  std::string output_;                    ///< for the keeper, which the arena had no room for
  std::string pieces_;                    ///< of a large message of the engine
};

/// Connects one link of the storage engine with the output_hold.
class link_hold final : private broker::message_hold {
 public:
  /// `account`: empty on a route. The other arguments outlive this object. Its end drops the
  /// messages that it holds, and the link must not read any more by then.
  link_hold(output_hold&, broker::engine_link&, std::string account);
  ~link_hold();
  link_hold(const link_hold&) = delete;
  link_hold& operator=(const link_hold&) = delete;

  /// The engine has announced interest on this link.
  void on_subscribe();

 private:
  friend class output_hold;

  // broker::message_hold.
  [[nodiscard]] bool takes(const broker::engine_message& message) override {
    return owner_.takes(*this, message);
  }
  [[nodiscard]] bool is_empty() const noexcept override { return queue_.empty(); }
  [[nodiscard]] const broker::held_message* next_released() const noexcept override {
    return queue_.front();
  }
  void pop_released() noexcept override { queue_.pop(); }

  output_hold& owner_;
  broker::engine_link& link_;
  const std::string account_;
  held_queue queue_;
  bool is_all_synced_ = false;  ///< its engine has ended, and the keeper has synced the store
};

}  // namespace wirebird::engine
