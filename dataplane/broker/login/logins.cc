#include "dataplane/broker/login/logins.hh"

#include "dataplane/broker/connection/publisher.hh"
#include "dataplane/broker/limits.hh"

#include <array>
#include <string_view>

namespace wirebird::broker {

namespace {

constexpr std::uint64_t nonce_context = 0x65636e6f6e;  // "nonce"

}  // namespace

logins::logins(const options& rules, const connection_index& connections, counters& counts,
               timer_wheel& timers, stream::scheduler& tasks, const siphash_key& secret) noexcept
    : rules_(rules),
      connections_(connections),
      counts_(counts),
      timers_(timers),
      tasks_(tasks),
      secret_(secret) {}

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
  counts_.logins_requested.add();
  if (!waiting_.empty() || !submit(login)) {
    counts_.logins_queued.add();
    waiting_.push_back(login);
  }
}

void logins::ask_again(pending_login& login, auth::login_answer& outdated) {
  outdated.slot.reset();  // the next answer may need it
  ask(login);
}

bool logins::advance(instant now) {
  if (service_ == nullptr) return false;
  std::optional<auth::login_answer> answer = service_->next_answer();
  if (answer) {
    --unanswered_;
    publisher* const asker = connections_.find(answer->client);
    login_party* const party = asker == nullptr ? nullptr : asker->party();
    pending_login* const login = party == nullptr ? nullptr : party->pending();
    if (login == nullptr || !login->awaits(answer->attempt))
      counts_.login_results_unused.add();
    else if (answer->outcome == auth::verdict::later)
      postpone(*login, now);
    else if (answer->outcome == auth::verdict::none)
      counts_.logins_skipped.add();  // the login timeout is almost over, and ends it
    else if (answer->generation != rules_.generation)
      ask_again(*login, *answer);
    else
      party->on_verdict(*answer, now);
  }
  if (waiting_.empty() || !submit(waiting_.front())) return answer.has_value();
  waiting_.pop_front();
  return true;
}

void logins::postpone(pending_login& login, instant now) {
  counts_.logins_retried.add();
  postponed_.push_back(login);
  if (!is_armed()) timers_.arm(*this, now + postponed_login_pause);
}

void logins::on_timer(instant now) {
  for (std::size_t left = postponed_logins_per_turn; left > 0 && !postponed_.empty(); --left) {
    if (!submit(postponed_.front())) break;
    postponed_.pop_front();
  }
  if (!postponed_.empty()) timers_.arm(*this, now + postponed_login_pause);
}

}  // namespace wirebird::broker
