#pragma once

#include "dataplane/base/intrusive_list.hh"
#include "dataplane/base/siphash.hh"
#include "dataplane/base/time.hh"
#include "dataplane/base/timer_wheel.hh"
#include "dataplane/broker/connection/connection_index.hh"
#include "dataplane/broker/login/pending_login.hh"
#include "dataplane/broker/types/auth_client.hh"
#include "dataplane/stream/scheduler.hh"

#include <cstddef>
#include <cstdint>
#include <string>

namespace wirebird::broker {

class publisher;
struct counters;
struct options;

/// The logins of one worker that are being judged. One worker.
class logins final : private timer, private stream::task {
 public:
  logins(const options&, const connection_index& connections, counters&, timer_wheel&,
         stream::scheduler&, const siphash_key& secret) noexcept;

  void use(auth_client&) noexcept;
  /// returns: the nonce in the INFO of this client, 15 characters that a peer cannot predict.
  [[nodiscard]] std::string nonce_of(std::uint64_t client) const;
  /// Asks for a verdict; login_party::on_verdict() follows. Without room for the question it waits
  /// in a queue while the login timeout runs. If too many logins wait for a password hash, the
  /// service says so and the question is asked again later.
  void ask(pending_login&);
  /// Takes one answer, and leaves further ones to its task. returns: whether there was work.
  bool poll(instant now) {
    if ((unanswered_ == 0 && waiting_.empty()) || !advance(now)) return false;
    tasks_.wake(*this, stream::work_class::background);
    return true;
  }

 private:
  void step(instant now) override { poll(now); }
  /// Applies an answer and submits a waiting question. A late answer is dropped; if an earlier
  /// configuration gave it, the question is asked again. returns: false if there was neither.
  [[nodiscard]] bool advance(instant now);
  void on_timer(instant now) override;
  [[nodiscard]] bool submit(pending_login&);
  void ask_again(pending_login&, auth::login_answer& outdated);
  void postpone(pending_login&, instant now);

  const options& rules_;
  const connection_index& connections_;
  counters& counts_;
  timer_wheel& timers_;
  stream::scheduler& tasks_;
  siphash_key secret_;
  auth_client* service_ = nullptr;
  std::uint32_t attempts_ = 0;
  std::size_t unanswered_ = 0;                          ///< questions that the service has
  intrusive_list<pending_login, login_tag> waiting_;    ///< for room, oldest first
  intrusive_list<pending_login, login_tag> postponed_;  ///< asked again later, oldest first
};

}  // namespace wirebird::broker
