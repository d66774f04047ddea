#include "control/daemon/monitor/logins.hh"

#include "protocol/base64.hh"
#include "protocol/credentials/password_hash.hh"

#include <algorithm>
#include <memory>

#include <boost/beast/core/string.hpp>

namespace wirebird::control {

namespace {

/// returns: the user and the secret. A Basic login without a user holds a token, because a browser
/// cannot send one otherwise. Both are empty for any other scheme.
std::pair<std::string, std::string> login_in(std::string_view header) {
  const std::string_view scheme = header.substr(0, header.find(' '));
  header.remove_prefix(std::min(header.find_first_not_of(' ', scheme.size()), header.size()));
  if (boost::beast::iequals(scheme, "Bearer")) return {"", std::string(header)};
  const std::string text = protocol::from_base64(header).value_or("");
  const std::size_t colon = text.find(':');
  if (!boost::beast::iequals(scheme, "Basic") || colon == std::string::npos) return {};
  return {text.substr(0, colon), text.substr(colon + 1)};
}

}  // namespace

void monitor_logins::configure(const std::vector<std::string>& verifiers, std::string salt) {
  if (verifiers == verifiers_ && salt == salt_) return;
  verifiers_ = verifiers;
  salt_ = std::move(salt);
  ++generation_;
  wrong_logins_.clear();
  const std::vector<account> before = std::exchange(accounts_, {});
  for (const std::string& each : verifiers) {
    account& added = accounts_.emplace_back();
    added.user = each.substr(0, each.find(':'));
    const std::string hash = each.substr(each.find(':') + 1);
    (protocol::is_bcrypt_hash(hash) ? added.bcrypt : added.digest) = hash;
    if (const auto kept = std::ranges::find(before, hash, &account::bcrypt); kept != before.end())
      added.digest = kept->digest;
  }
}

/// The salt is secret, so the time of this comparison reveals nothing about a password.
bool monitor_logins::is_known(const attempt& login) const {
  const std::string digest = protocol::salted_digest(salt_, login.secret);
  return std::ranges::any_of(accounts_, [&](const account& one) {
    return one.digest == digest && one.user == login.user;
  });
}

std::string monitor_logins::fingerprint(const attempt& login) const {
  return protocol::salted_digest(salt_, login.address + ' ' + login.user + ':' + login.secret);
}

bool monitor_logins::is_repeated_failure(const attempt& login) {
  if (wrong_logins_.empty()) return false;
  const auto found = wrong_logins_.find(fingerprint(login));
  if (found == wrong_logins_.end()) return false;
  found->second = guess_limit::clock::now();
  return true;
}

void monitor_logins::remember_failure(const attempt& login) {
  if (wrong_logins_.size() == wrong_logins_max)
    wrong_logins_.erase(
        std::ranges::min_element(wrong_logins_, {}, [](const auto& each) { return each.second; }));
  wrong_logins_[fingerprint(login)] = guess_limit::clock::now();
}

void monitor_logins::log_failure(const attempt& login) {
  const auto now = guess_limit::clock::now();
  if (!failure_lines_.allows("all", now)) return;
  failure_lines_.charge("all", now);
  // An unknown name is not logged, because it may be a password in the wrong field.
  std::string cause = "unknown user";
  if (login.user.empty())
    cause = "wrong token";
  else if (std::ranges::count(accounts_, login.user, &account::user) > 0)
    cause = "wrong password of user \"" + login.user + '"';
  warn_("Monitoring login from " + login.address + " refused: " + cause);
}

void monitor_logins::log_throttling(std::string_view address, guess_limit::clock::time_point now) {
  if (now < next_throttling_line_) return;
  next_throttling_line_ = now + std::chrono::seconds(10);
  warn_("Monitoring login not checked: too many failed monitoring logins from " +
        std::string(address));
}

void monitor_logins::check(std::string_view address, std::string_view header, callback done) {
  if (!is_required()) return done(login_state::not_required);
  auto [user, secret] = login_in(header);
  if (secret.empty()) return done(login_state::missing);
  // This response must not depend on the login. A guesser could otherwise recognise the right
  // password, or an old or mistyped one that another client has sent from the same address.
  const auto now = guess_limit::clock::now();
  if (!guesses_.allows(address, now)) {
    log_throttling(address, now);
    return done(login_state::throttled);
  }
  attempt login{std::string(address), std::move(user), std::move(secret)};
  if (is_known(login)) return done(login_state::accepted);
  if (is_repeated_failure(login)) return done(login_state::refused);
  for (attempt& same : attempts_)
    if (same.address == address && same.user == login.user && same.secret == login.secret)
      return same.waiting.push_back(std::move(done));
  guesses_.charge(address, now);
  if (std::ranges::all_of(accounts_, [](const account& one) { return one.bcrypt.empty(); })) {
    remember_failure(login);
    log_failure(login);
    return done(login_state::refused);
  }
  login.waiting.push_back(std::move(done));
  attempts_.push_back(std::move(login));
  if (attempts_.size() == 1) hash_first_attempt();
}

void monitor_logins::hash_first_attempt() {
  // An unknown user is checked against another user's hash, so that the time does not reveal names.
  const auto hash = std::make_shared<std::string>();
  for (const account& one : accounts_)
    if (!one.bcrypt.empty() && (hash->empty() || one.user == attempts_.front().user))
      *hash = one.bcrypt;
  offload_(
      [hash, secret = attempts_.front().secret] {
        if (!protocol::matches_bcrypt(*hash, secret)) hash->clear();
      },
      [this, hash, generation = generation_] { finish_first_attempt(*hash, generation); });
}

void monitor_logins::finish_first_attempt(const std::string& matched_hash,
                                          std::uint64_t generation) {
  const attempt login = std::move(attempts_.front());
  attempts_.pop_front();
  if (!attempts_.empty()) hash_first_attempt();
  // A reload may have replaced the account in the meantime.
  for (account& one : accounts_)
    if (!matched_hash.empty() && one.bcrypt == matched_hash && one.user == login.user)
      one.digest = protocol::salted_digest(salt_, login.secret);
  const bool is_accepted = is_known(login);
  if (is_accepted) {
    guesses_.refund(login.address);
  } else {
    // The login may match a hash that a reload has added during the check.
    if (generation == generation_) remember_failure(login);
    log_failure(login);
  }
  for (const callback& done : login.waiting)
    done(is_accepted ? login_state::accepted : login_state::refused);
}

}  // namespace wirebird::control
