#include "control/server/resolver/resolver_thread.hh"

#include "control/config/rows/jetstream.hh"
#include "control/server/process/files.hh"
#include "dataplane/worker/clock.hh"

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <utility>

#include <poll.h>
#include <sys/eventfd.h>
#include <unistd.h>

namespace wirebird::agent {

resolver_thread::resolver_thread(const config::options& options)
    : resolver_(options.operators, options.system_account, resolver_clock()) {
  if (config::has_clustered_engine(options)) cluster_domain_ = options.jetstream.domain;
}

resolver_thread::~resolver_thread() {
  stop();
}

std::string resolver_thread::open(const config::options& options) {
  for (owned_descriptor* const each : {&to_resolver_, &to_main_})
    if (each->reset(eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC)); !*each) return cause_of(errno);
  const config::operator_options& mode = options.operators;
  if (mode.resolver.kind == config::resolver_kind::url)
    if (const result<> opened = fetcher_.emplace(mode.resolver, mode.tls).open(); !opened)
      return opened.error;
  return resolver_.open(mode.preloaded);
}

void resolver_thread::start_fetcher() {
  if (std::exchange(is_fetching_, true)) return;
  fetcher_->start([this](url_fetcher::response response) {
    const std::lock_guard guard(mutex_);
    requests_.responses.push_back(std::move(response));
    eventfd_write(to_resolver_.get(), 1);
  });
}

bool resolver_thread::has_lost_jetstream(const std::string& key) const {
  if (resolver_.store().knows(key)) return !jetstream().contains(key);
  const token_directory* const files = resolver_.store().directory();
  return files != nullptr && files->lacks(key) && files->read_deleted(key).has_value();
}

void resolver_thread::prefetch(const std::set<std::string>& keys) {
  constexpr std::size_t parallel_max = 64;
  if (!fetcher_ || keys.empty()) return;
  start_fetcher();
  std::size_t open = 0;
  instant deadline = worker::read_clock() + resolver_.options().timeout;
  for (auto next = keys.begin();
       (next != keys.end() || open > 0) && worker::read_clock() < deadline;) {
    for (; next != keys.end() && open < parallel_max; ++open) fetcher_->fetch(*next++);
    pollfd waited{to_resolver_.get(), POLLIN, 0};
    poll(&waited, 1, 100);
    eventfd_t ignored = 0;
    eventfd_read(to_resolver_.get(), &ignored);
    const std::lock_guard guard(mutex_);
    for (const url_fetcher::response& each : std::exchange(requests_.responses, {})) {
      --open;
      if (each.token.empty()) continue;
      resolver_.offer(jwt::token_in(each.token), each.key, token_origin::peer);
      deadline = worker::read_clock() + resolver_.options().timeout;
    }
  }
}

void resolver_thread::start(worker::worker& first, const protocol::server_info& server,
                            const applier& apply) {
  if (!resolver_.system_account().empty())
    claims_.emplace(resolver_, client_.emplace(first, resolver_.system_account()), server);
  if (fetcher_) {
    resolver_.look_up_with([this](const std::string& key) { fetcher_->fetch(key); });
    start_fetcher();
  } else if (resolver_.options().has_directory()) {
    resolver_.look_up_with([this](const std::string& key) { claims_->look_up(key); });
  }
  apply(resolver_.run());
  // The subscriptions are on their way before any client can connect.
  flush();
  thread_ = std::thread([this] { run(); });
}

void resolver_thread::stop() {
  if (thread_.joinable()) {
    {
      const std::lock_guard guard(mutex_);
      is_stopping_ = true;
    }
    applied_.notify_one();
    eventfd_write(to_resolver_.get(), 1);
    thread_.join();
  }
  fetcher_.reset();
}

void resolver_thread::describe_server(protocol::server_description server) {
  const std::lock_guard guard(mutex_);
  requests_.server = std::move(server);
}

void resolver_thread::reload(const config::operator_options& options) {
  if (fetcher_) fetcher_->use(options.resolver, options.tls);
  const std::lock_guard guard(mutex_);
  requests_.reload = options;
  eventfd_write(to_resolver_.get(), 1);
}

void resolver_thread::on_engine(const engine_progress& progress) {
  const std::lock_guard guard(mutex_);
  requests_.engine = progress;
  eventfd_write(to_resolver_.get(), 1);
}

void resolver_thread::load(const std::string& key) {
  const std::lock_guard guard(mutex_);
  requests_.wanted.push_back(key);
  eventfd_write(to_resolver_.get(), 1);
}

void resolver_thread::fetch(std::string key) {
  const std::lock_guard guard(mutex_);
  requests_.fetched.push_back(std::move(key));
  eventfd_write(to_resolver_.get(), 1);
}

bool resolver_thread::want(std::span<const std::string> names) noexcept {
  const std::unique_lock guard(mutex_, std::try_to_lock);
  if (!guard.owns_lock()) return false;
  requests_.wanted.insert(requests_.wanted.end(), names.begin(), names.end());
  eventfd_write(to_resolver_.get(), 1);
  return true;
}

void resolver_thread::serve(const applier& apply) {
  eventfd_t ignored = 0;
  if (eventfd_read(to_main_.get(), &ignored) != 0) return;
  std::unique_lock guard(mutex_);
  std::optional<resolver_news> news = std::exchange(news_, std::nullopt);
  guard.unlock();
  if (news) apply(std::move(*news));
  guard.lock();
  is_applied_ = true;
  applied_.notify_one();
}

void resolver_thread::run() {
  while (take_requests()) {
    if (claims_)
      client_->receive([this](const protocol::message_view& one) {
        claims_->on_message(one);
        if (older_engines_) older_engines_->on_message(one, worker::read_clock());
      });
    if (older_engines_)
      resolver_.withhold_cluster_traffic(older_engines_->any(worker::read_clock()));
    if (!hand_over(resolver_.run())) return;
    flush();
    wait();
  }
}

void resolver_thread::flush() {
  if (!claims_) return;
  const instant now = worker::read_clock();
  claims_->run(now);
  client_->flush(now);
}

void resolver_thread::wait() {
  constexpr duration wait_max = std::chrono::minutes(1);
  const instant now = worker::read_clock();
  instant next = resolver_.next_time();
  if (claims_) next = std::min({next, claims_->next_time(), client_->next_time()});
  if (older_engines_) next = std::min(next, older_engines_->next_time());
  const duration left = std::clamp(next, now, now + wait_max) - now;
  std::array<pollfd, 2> waited{pollfd{to_resolver_.get(), POLLIN, 0},
                               client_ ? client_->watched() : pollfd{-1, 0, 0}};
  poll(waited.data(), waited.size(),
       static_cast<int>(std::chrono::ceil<std::chrono::milliseconds>(left).count()));
}

bool resolver_thread::take_requests() {
  eventfd_t ignored = 0;
  eventfd_read(to_resolver_.get(), &ignored);
  std::unique_lock guard(mutex_);
  if (is_stopping_) return false;
  const requests taken = std::exchange(requests_, {});
  guard.unlock();
  if (taken.server && claims_) claims_->describe_server(*taken.server);
  if (taken.engine && claims_) {
    claims_->on_engine(*taken.engine);
    if (taken.engine->has_engine && cluster_domain_ && !older_engines_)
      older_engines_.emplace(*client_, *cluster_domain_);
  }
  if (taken.reload) {
    resolver_.use(taken.reload->resolver);
    resolver_.reload(taken.reload->preloaded);
  }
  for (const url_fetcher::response& each : taken.responses)
    resolver_.on_lookup(each.key, jwt::token_in(each.token),
                        each.error.empty() ? "the response is empty" : each.error);
  for (const std::string& each : taken.fetched) resolver_.fetch(each);
  for (const std::string& each : taken.wanted) resolver_.want(each);
  return true;
}

bool resolver_thread::hand_over(resolver_news news) {
  if (news.empty()) return true;
  std::unique_lock guard(mutex_);
  news_ = std::move(news);
  is_applied_ = false;
  eventfd_write(to_main_.get(), 1);
  applied_.wait(guard, [this] { return is_applied_ || is_stopping_; });
  return !is_stopping_;
}

}  // namespace wirebird::agent
