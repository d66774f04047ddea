#pragma once

#include "dataplane/auth/login.hh"
#include "dataplane/mqtt/vocabulary.hh"

namespace wirebird::mqtt {

/// The login of a client whose will is delayed. Reloads and updates of the account apply to it as
/// they would if the client were still connected.
struct departed_login {
  departed_login(const broker::session_port&, const connect_packet&);

  /// Whether the login is still valid for this account, and permits the subject.
  [[nodiscard]] bool may_publish(const mqtt_store&, std::string_view subject) const;
  /// returns: the time at which a connected client would be closed, which publishes its will.
  [[nodiscard]] instant end(const broker::account_port&) const noexcept;
  /// returns: about the memory that this object keeps alive.
  [[nodiscard]] std::size_t bytes() const noexcept;

  auth::login_question question;
  std::optional<stream::peer_certificate> certificate;  ///< only with the digest of its key
  std::shared_ptr<const auth::user> user;               ///< null: the client needed no login
};

/// Adds what another process needs to notice that the user is removed, revoked or restricted.
/// Credentials never leave the server that has checked them.
void describe_user(protocol::json_object_writer&, const mqtt_store&, const auth::user&);
/// returns: null if the description is invalid.
[[nodiscard]] std::shared_ptr<const auth::user> read_described_user(const mqtt_store&,
                                                                    std::string_view json);
[[nodiscard]] bool described_user_may_publish(const mqtt_store&, const auth::user&,
                                              std::string_view subject);

}  // namespace wirebird::mqtt
