#pragma once

#include "client/clock.hh"
#include "client/server_url.hh"
#include "protocol/credentials/tls_files.hh"

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace wirebird::client {

class channel;

/// Empty texts are not set.
struct login_settings {
  std::string user{}, password{}, token{};
  std::string creds_file{}, nkey_file{};
  std::string bearer_token{};  ///< a user JWT that needs no signature

  [[nodiscard]] bool names_identity() const {
    return !(user + token + creds_file + nkey_file + bearer_token).empty();
  }
};

/// What CONNECT says about the client.
struct client_profile {
  std::string language = "wirebird";
  std::string version{};
  bool takes_cluster_updates = true;
  bool takes_headers = true;
  bool takes_no_responders = true;
  bool takes_own_messages = true;
};

/// How a client connects. For a command, its command line, the environment and a context each give
/// a part.
struct connect_settings {
  std::vector<server_url> servers{};
  login_settings login{};
  tls_files tls{};
  bool tls_first = false;  ///< the handshake comes before INFO
  std::string inbox_prefix{};
  std::string name{};
  /// Where the JetStream API is: another domain or an import has another prefix.
  std::string jetstream_prefix = "$JS.API";

  /// The session begins as after the loss of a server, instead of waiting for its first one.
  bool connects_in_background = false;
  bool shuffles_servers = false;
  bool skips_announced_servers = false;
  /// When the client leaves a lame duck, plain subscriptions get duplicates instead of a gap.
  bool overlaps_subscriptions = false;
  /// The client does not leave a lame duck for a server that refuses one of its queue groups.
  bool needs_all_subscriptions = false;
  /// If this is set and a port sends no INFO at the first login, further connections ask the port
  /// what it speaks. The function gets a warning if the port closes them without an answer.
  std::function<void(const std::string&)> on_doubtful_port{};

  client_profile profile{};
  /// Operations that follow CONNECT. An error about them fails the login.
  std::string first_operations{};
  /// For each step of a handshake, and for the answer to a PING after silence.
  clock::duration timeout = std::chrono::seconds(10);
  clock::duration ping_interval = std::chrono::seconds(20);
  /// How long to try after each loss of the server; zero: not at all.
  clock::duration reconnect_time = std::chrono::minutes(1);
  /// The average pause between two rounds of attempts.
  clock::duration reconnect_pause = std::chrono::milliseconds(400);
  /// How long the end of a client waits for the server to confirm its output.
  clock::duration linger_time = std::chrono::seconds(3);
  /// So many calls may wait for their outcomes.
  std::size_t open_calls_max = 65'536;
  /// No message is accepted while so many bytes wait for the channel.
  std::size_t send_buffer_bytes = std::size_t{8} << 20;
  /// The limit for messages that are set aside while the client waits for something else.
  std::size_t receive_buffer_bytes = std::size_t{64} << 20;
  /// What an error puts in front of the name of an option that would help.
  std::string_view option_prefix = "--";
  /// If set, these replace the kernel's TCP and OpenSSL's records.
  std::function<std::unique_ptr<channel>(const server_url&)> open_tcp{};
  std::function<std::unique_ptr<channel>(std::unique_ptr<channel>, const server_url&)> start_tls{};

  /// Fills in the servers, login, TLS files and names from a source of lower rank.
  void complete_from(const connect_settings& lower);
  /// A unique subject for answers.
  [[nodiscard]] std::string new_inbox() const;
};

/// 22 random letters and digits.
[[nodiscard]] std::string new_id();

}  // namespace wirebird::client
