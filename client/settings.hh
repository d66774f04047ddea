#pragma once

#include "client/clock.hh"
#include "control/common/tls_files.hh"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace wirebird::client {

class channel;

enum class transport : std::uint8_t { tcp, unix_socket, shared_memory };

/// Where a server is, and how a client logs in there.
struct server_url {
  std::string user_info{};  ///< `USER:PASSWORD` or `TOKEN`, with %XX; empty: none
  std::string host{};       ///< an IPv6 address without brackets; or the path of a Unix socket
  std::string port{};
  bool demands_tls = false;
  std::string certified_name{};  ///< the name that its certificate must have; empty: `host`
  transport over = transport::tcp;

  /// `text`: `[nats://|tls://][USER:PASSWORD@|TOKEN@]HOST[:PORT]`, or `unix://` or `shm://`, the
  /// same login and an absolute path. Throws a failure for another form.
  [[nodiscard]] static server_url parse(std::string_view text);
  /// `text`: URLs separated by commas.
  [[nodiscard]] static std::vector<server_url> parse_list(std::string_view text);
  /// Without the login.
  [[nodiscard]] std::string text() const;
  [[nodiscard]] bool is_local() const noexcept { return over != transport::tcp; }
};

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
  control::tls_files tls{};
  bool tls_first = false;  ///< the handshake comes before INFO
  std::string inbox_prefix{};
  std::string name{};

  client_profile profile{};
  /// For each step of a handshake, and for the answer to a PING after silence.
  clock::duration timeout = std::chrono::seconds(10);
  clock::duration ping_interval = std::chrono::seconds(20);
  /// How long to try after each loss of the server; zero: not at all.
  clock::duration reconnect_time = std::chrono::minutes(1);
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
