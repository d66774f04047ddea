#include "control/server/resolver/resolver_thread.hh"

#include "control/server/process/files.hh"

#include <cerrno>
#include <stdexcept>
#include <utility>

#include <sys/eventfd.h>

namespace wirebird::agent {

resolver_thread::resolver_thread(const config::options& options)
    : resolver_(options.operators, options.system_account, resolver_clock()),
      tls_(options.operators.tls) {}

result<> resolver_thread::open(const config::options& options) {
  has_wanted_.reset(eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC));
  if (!has_wanted_) return std::unexpected(cause_of(errno));
  wanted_watch_.set(has_wanted_.get());
  try {
    if (resolver_.options().kind == config::resolver_kind::url) fetcher_.emplace(loop_);
  } catch (const std::runtime_error&) {
    return std::unexpected("a URL resolver needs libcurl.so.4 (apt install libcurl4)");
  }
  const std::string error = resolver_.open(options.operators.preloaded);
  if (!error.empty()) return std::unexpected(error);
  return {};
}

result<> resolver_thread::probe() {
  result<> outcome;
  if (!fetcher_) return outcome;
  fetcher_->fetch(resolver_.options(), tls_, "", [&outcome](const result<std::string>& got) {
    if (!got) outcome = std::unexpected(got.error());
  });
  loop_.run_until([this] { return fetcher_->open_requests() == 0; });
  return outcome;
}

bool resolver_thread::has_lost_jetstream(const std::string& key) const {
  if (resolver_.store().knows(key)) return !jetstream().contains(key);
  const token_directory* const files = resolver_.store().directory();
  return files != nullptr && files->lacks(key) && files->read_deleted(key).has_value();
}

void resolver_thread::prefetch(const std::set<std::string>& keys) {
  constexpr std::size_t parallel_max = 64;
  if (!fetcher_) return;
  const auto deadline = std::make_shared<instant>(event_loop::now() + resolver_.options().timeout);
  const auto on_token = [this, deadline](const std::string& key, const result<std::string>& got) {
    if (!got || got->empty()) return;
    resolver_.offer(*got, key, token_origin::peer);
    *deadline = event_loop::now() + resolver_.options().timeout;
  };
  auto next = keys.begin();
  loop_.run_until([&] {
    if (event_loop::now() >= *deadline) return true;
    for (; next != keys.end() && fetcher_->open_requests() < parallel_max; ++next)
      fetcher_->fetch(resolver_.options(), tls_, *next, std::bind_front(on_token, *next));
    loop_.wake_at(*deadline);
    return fetcher_->open_requests() == 0;
  });
}

resolver_update resolver_thread::first_round(worker::worker& first,
                                             const protocol::server_info& server) {
  if (!resolver_.system_account().empty()) {
    client_.emplace(loop_, first, resolver_.system_account(),
                    [this](const auto& message) { claims_->on_message(message); });
    claims_.emplace(resolver_, *client_, server);
  }
  if (fetcher_ || resolver_.options().has_directory())
    resolver_.look_up_with([this](const std::string& key) { look_up(key); });
  return resolver_.run();
}

void resolver_thread::look_up(const std::string& key) {
  if (!fetcher_) return claims_->look_up(key);
  fetcher_->fetch(resolver_.options(), tls_, key, [this, key](const result<std::string>& got) {
    resolver_.on_lookup(key, got.value_or(""), got ? "the response is empty" : got.error());
  });
}

void resolver_thread::start(std::function<void(resolver_update)> on_update) {
  on_update_ = std::move(on_update);
  flush();  // the subscriptions are on their way before any client can connect
  loop_.start_thread("resolver", [this] { run_round(); });
}

void resolver_thread::on_applied() {
  const std::lock_guard guard(mutex_);
  is_applied_ = true;
  applied_.notify_one();
}

void resolver_thread::stop() {
  std::unique_lock guard(mutex_);
  is_stopping_ = true;
  applied_.notify_one();
  guard.unlock();
  loop_.stop_thread();
}

void resolver_thread::describe_server(protocol::server_description server) {
  if (claims_) loop_.post([this, server] { claims_->describe_server(server); });
}

void resolver_thread::reload(const config::operator_options& options,
                             std::vector<std::string> republished) {
  loop_.post([this, options, keys = std::move(republished)] {
    for (const std::string& each : keys) resolver_.republish(each);
    tls_ = options.tls;
    resolver_.use(options.resolver);
    resolver_.reload(options.preloaded);
  });
}

void resolver_thread::on_engine(const engine_progress& progress) {
  loop_.post([this, progress] {
    if (claims_) claims_->on_engine(progress);
  });
}

void resolver_thread::load(const std::string& key) {
  loop_.post([this, key] { resolver_.want(key); });
}

void resolver_thread::fetch(std::string key) {
  loop_.post([this, key] { resolver_.fetch(key); });
}

bool resolver_thread::want(std::span<const std::string> names) noexcept {
  const std::unique_lock guard(mutex_, std::try_to_lock);
  if (!guard.owns_lock()) return false;
  wanted_.insert(wanted_.end(), names.begin(), names.end());
  eventfd_write(has_wanted_.get(), 1);
  return true;
}

void resolver_thread::take_wanted() {
  eventfd_t ignored = 0;
  eventfd_read(has_wanted_.get(), &ignored);
  std::unique_lock guard(mutex_);
  const std::vector<std::string> keys = std::exchange(wanted_, {});
  guard.unlock();
  for (const std::string& each : keys) resolver_.want(each);
}

void resolver_thread::run_round() {
  resolver_update update = resolver_.run();
  std::unique_lock guard(mutex_);
  is_applied_ = update.empty();
  if (!is_applied_) on_update_(std::move(update));
  applied_.wait(guard, [this] { return is_applied_ || is_stopping_; });
  if (is_stopping_) return;
  guard.unlock();
  flush();
  loop_.wake_at(resolver_.next_time());
  loop_.wake_in(std::chrono::minutes(1));  // the wall clock may have been set
}

void resolver_thread::flush() {
  if (!claims_) return;
  claims_->run(event_loop::now());
  client_->flush();
  loop_.wake_at(claims_->next_time());
}

}  // namespace wirebird::agent
