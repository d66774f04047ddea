#pragma once

#include "control/server/resolver/account_resolver.hh"
#include "control/server/workers/message_sender.hh"
#include "protocol/json_writer.hh"
#include "protocol/server_description.hh"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>
#include <string_view>

namespace wirebird::agent {

/// The resolver in the system account, on nats-server's `CLAIMS` subjects: it takes updates and
/// deletions, answers and sends lookups, and compares its store with those of other servers. The
/// resolver's thread.
class claims_service {
 public:
  /// The resolver and the client, which is in the system account, outlive it.
  claims_service(account_resolver&, message_sender& client, const protocol::server_info&);

  void describe_server(const protocol::server_description& server) { server_ = server; }
  /// With a storage engine, an update of JetStream claims is answered when it is in effect.
  void on_engine(const engine_progress& progress) { engine_ = progress; }
  void look_up(const std::string& key);
  /// Handles a message that the client has received.
  void on_message(const protocol::message_view&);
  /// Begins a comparison if one is due, and continues the answers to those of other servers.
  void run(instant now);
  [[nodiscard]] instant next_time() const noexcept;

 private:
  /// An answer to PACK that is being sent.
  struct pack {
    std::string reply;
    std::string last_key{};
  };

  struct unconfirmed_update {
    std::string reply;
    std::string account;
    std::string message;
    std::uint64_t version;
    instant deadline;
  };

  void confirm_updates(instant now);
  void on_update(const protocol::message_view&, std::string_view key);
  void on_delete(const protocol::message_view&);
  void on_list(std::string_view reply);
  void on_pack_request(const protocol::message_view&);
  void on_packed(std::string_view lines);
  void send_packs();
  [[nodiscard]] bool can_send_packs() const noexcept;
  /// Logs the result of a request and answers it. `error`: empty for a success.
  void respond(std::string_view reply, std::string_view account, const std::string& message,
               std::string_view error = {});
  void send(std::string_view subject, std::string_view body);
  void add_server(protocol::json_text&);

  account_resolver& resolver_;
  message_sender& client_;
  protocol::server_description server_;
  std::string inbox_;  ///< ends with a dot
  std::uint64_t answers_ = 0;
  std::deque<pack> packs_;
  engine_progress engine_;
  std::deque<unconfirmed_update> unconfirmed_;
  instant compare_at_ = never;
  duration compare_pause_{};
  std::size_t merged_ = 0;  ///< tokens of the current comparison, as the next
  std::size_t refused_ = 0;
  std::string first_refusal_;
  std::string last_summary_;
};

}  // namespace wirebird::agent
