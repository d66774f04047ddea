#include "dataplane/broker/client/logins.hh"

#include "dataplane/broker/client/client_session.hh"
#include "dataplane/broker/limits.hh"

#include <array>
#include <cstring>
#include <string_view>

namespace wirebird::broker {

namespace {

constexpr std::uint64_t nonce_context = 0x65636e6f6e;  // "nonce"
/// Each answer ends with a write to its client. Thousands arrive together when a resolver or a
/// callout service returns, and connected clients must not wait for all of them.
constexpr std::size_t login_answers_per_turn = 16;
constexpr std::size_t queued_logins_per_turn = 32;

}  // namespace

logins::logins(client_state& shared, const siphash_key& secret) noexcept
    : state_(shared), secret_(secret) {}

void logins::use(auth_client& service) noexcept {
  service_ = &service;
}

std::string logins::nonce_of(std::uint64_t client) const {
  constexpr std::string_view letters =
      "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
  constexpr std::size_t letters_per_hash = 10;  // six bits each
  constexpr std::size_t nonce_size = 15;
  std::string nonce;
  for (std::uint64_t part = 0; nonce.size() < nonce_size; ++part) {
    // The first word keeps these hashes apart from others of the same key.
    const std::array<std::uint64_t, 3> words{nonce_context, client, part};
    std::uint64_t bits =
        siphash(secret_, {reinterpret_cast<const std::uint8_t*>(words.data()), sizeof words});
    for (std::size_t i = 0; i < letters_per_hash && nonce.size() < nonce_size; ++i, bits >>= 6)
      nonce += letters[bits & 63];
  }
  return nonce;
}

bool logins::submit(pending_login& login) {
  if (service_ == nullptr) return false;
  auth::login_question question = login.question();
  if (!service_->ask(question)) return false;
  ++unanswered_;
  return true;
}

void logins::ask(pending_login& login) {
  if (++attempts_ == 0) ++attempts_;
  login.begin_attempt(attempts_);
  state_.counts.logins_requested.add();
  if (!waiting_.empty() || !submit(login)) {
    state_.counts.logins_queued.add();
    waiting_.push_back(login);
  }
}

bool logins::receive(instant now) {
  is_behind_ = false;
  if (service_ == nullptr || (unanswered_ == 0 && waiting_.empty())) return false;
  std::size_t answers = 0;
  for (; answers < login_answers_per_turn; ++answers) {
    const std::optional<auth::login_answer> answer = service_->next_answer();
    if (!answer) break;
    --unanswered_;
    client_session* const client = state_.find_client(answer->client);
    publisher* const link = client == nullptr ? state_.find_publisher(answer->client) : nullptr;
    login_party* const party =
        client != nullptr ? client->login() : (link == nullptr ? nullptr : link->party());
    pending_login* const login = party == nullptr ? nullptr : party->pending();
    if (login == nullptr || !login->awaits(answer->attempt))
      state_.counts.login_results_unused.add();
    else if (answer->outcome == auth::verdict::later)
      postpone(*login, now);
    else if (answer->outcome == auth::verdict::none)
      state_.counts.logins_skipped.add();  // the login timeout is almost over, and ends it
    else if (answer->generation != state_.rules.generation)
      ask(*login);
    else
      party->on_verdict(*answer, now);
  }
  std::size_t questions = 0;
  for (; questions < queued_logins_per_turn && !waiting_.empty() && submit(waiting_.front());
       ++questions)
    waiting_.pop_front();
  is_behind_ = answers == login_answers_per_turn || questions == queued_logins_per_turn;
  return answers > 0;
}

void logins::postpone(pending_login& login, instant now) {
  state_.counts.logins_retried.add();
  postponed_.push_back(login);
  if (!is_armed()) state_.timers.arm(*this, now + postponed_login_pause);
}

void logins::on_timer(instant now) {
  for (std::size_t left = postponed_logins_per_turn; left > 0 && !postponed_.empty(); --left) {
    if (!submit(postponed_.front())) break;
    postponed_.pop_front();
  }
  if (!postponed_.empty()) state_.timers.arm(*this, now + postponed_login_pause);
}

}  // namespace wirebird::broker
