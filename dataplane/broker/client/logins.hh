#pragma once

#include "dataplane/auth/login.hh"
#include "dataplane/base/intrusive_list.hh"
#include "dataplane/base/siphash.hh"
#include "dataplane/base/time.hh"
#include "dataplane/base/timer_wheel.hh"
#include "dataplane/broker/client/pending_login.hh"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

namespace wirebird::broker {

/// The worker's access to the service that judges logins on other threads. Called on the worker's
/// thread; does not wait.
class auth_client {
 public:
  /// Takes the question. returns: false when there is no room for it.
  [[nodiscard]] virtual bool ask(auth::login_question&) noexcept = 0;
  /// returns: an answer to an earlier question, in any order.
  [[nodiscard]] virtual std::optional<auth::login_answer> next_answer() noexcept = 0;

 protected:
  ~auth_client() = default;
};

/// The logins of one worker that are being judged. One worker.
class logins final : private timer {
 public:
  logins(client_state&, const siphash_key& secret) noexcept;

  void use(auth_client&) noexcept;
  /// returns: the nonce in the INFO of this client, 15 characters that a peer cannot predict.
  [[nodiscard]] std::string nonce_of(std::uint64_t client) const;
  /// Asks for a verdict; login_party::on_verdict() follows. Without room for the question it waits
  /// in a queue while the login timeout runs. If too many logins wait for a password hash, the
  /// service says so and the question is asked again later.
  void ask(pending_login&);
  /// Applies answers. A late answer is dropped; if an earlier configuration gave it, the question
  /// is asked again. returns: whether there was an answer.
  bool receive(instant now);
  /// Whether receive() has left answers or questions for the next turn.
  [[nodiscard]] bool has_work() const noexcept { return is_behind_; }

 private:
  void on_timer(instant now) override;
  [[nodiscard]] bool submit(pending_login&);
  void postpone(pending_login&, instant now);

  client_state& state_;
  siphash_key secret_;
  auth_client* service_ = nullptr;
  std::uint32_t attempts_ = 0;
  bool is_behind_ = false;
  std::size_t unanswered_ = 0;                          ///< questions that the service has
  intrusive_list<pending_login, login_tag> waiting_;    ///< for room, oldest first
  intrusive_list<pending_login, login_tag> postponed_;  ///< asked again later, oldest first
};

}  // namespace wirebird::broker
