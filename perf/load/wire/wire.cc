#include "perf/load/wire/wire.hh"

#include "client/dialer.hh"
#include "perf/load/messages/message_reader.hh"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <mutex>
#include <utility>

#include <poll.h>
#include <sys/socket.h>

namespace wirebird::load {

namespace {

std::string start_error_text(const client::failure& why, const server_address& server) {
  using client::cause;
  if (why.kind == cause::timeout)
    return std::string("waiting for the server: ") + std::strerror(EAGAIN);
  if (why.kind == cause::protocol && why.detail.starts_with("HTTP/"))
    return server.text() +
           " speaks HTTP, so it is probably the monitoring port; name the client port, which is "
           "usually 4222";
  if (why.detail.empty())
    return why.kind == cause::ended ? "the server closed a connection while it was set up"
                                    : why.what();
  switch (why.kind) {
    case cause::unknown_host: return server.host + ": " + why.detail;
    case cause::unreachable: return "no server at " + server.text() + ": " + why.detail;
    case cause::refused: return "the server says -ERR '" + why.detail + "'";
    case cause::protocol: return "the server greets with \"" + why.detail + "\" instead of INFO";
    default: return "waiting for the server: " + why.detail;
  }
}

}  // namespace

server_address address_of(const client::server_url& url) {
  return {url.is_local() ? url.text() : url.host, url.port};
}

void wire::configure(settings_source source, std::shared_ptr<client::own_stack> stack) {
  entries_.clear();
  epoll_.reset();
  info_.reset();
  source_ = std::move(source);
  settings_ = source_();
  settings_.name = "wirebird-bench";
  settings_.profile = {.language = "c++", .version = "0.8.0", .takes_cluster_updates = false};
  stack_ = std::move(stack);
  if (stack_)
    settings_.open_tcp = [this](const client::server_url& to) { return stack_->connect(to); };
  static std::once_flag once;
  std::call_once(once, [] {
    message_reader::source = [](int number, std::span<char> into) {
      return the_wire().receive(number, into);
    };
  });
}

client::server_url wire::url_of(const server_address& server) const {
  for (const client::server_url& each : settings_.servers)
    if (address_of(each).host == server.host && each.port == server.port) return each;
  // The server of --publish-to is treated like the first one.
  const client::server_url& first = settings_.servers.front();
  return {first.user_info, server.host, server.port, first.demands_tls};
}

int wire::connect(const server_address& server, std::string_view subscriptions,
                  std::string_view login, bool takes_headers, bool takes_no_responders) {
  client::connect_settings own = settings_;
  client::server_url url = url_of(server);
  own.profile.takes_headers = takes_headers;
  own.profile.takes_no_responders = takes_no_responders;
  // This lets the dialer ask a silent port what it speaks. Later, silence only means load.
  if (!info_ && !stack_) own.on_doubtful_port = [](const std::string&) {};
  if (login.find(':') != login.npos) {
    own.login = {};
    url.user_info.clear();
    for (const char each : login) url.user_info += each == '%' ? "%25" : std::string(1, each);
  }
  entry made;
  try {
    own.servers = {url};
    own.first_operations = subscriptions;
    client::server_pool pool(own);
    const auto link = client::dialer::connect(pool, own);
    link->io().send();
    if (!info_) info_ = link->info();
    latest_info_ = link->info();
    is_latest_secure_ = link->is_secure();
    made.channel = link->io().detach(made.unread);
  } catch (const client::failure& why) {
    throw connect_error(why.kind, start_error_text(why, server));
  }
  made.is_polled = made.channel->descriptor() < 0;
  const auto number = static_cast<int>(entries_.size());
  entries_.push_back(std::move(made));
  if (url.over == client::transport::shared_memory) rings_.push_back(number);
  return number;
}

bool wire::hang_up(int number) {
  return !is_polled(number) && shutdown(at(number).channel->descriptor(), SHUT_WR) == 0;
}

void wire::close(int number) noexcept {
  for (std::vector<int>* const list : {&polled_, &rings_, &buffered_}) std::erase(*list, number);
  at(number).channel.reset();
}

ssize_t wire::send(int number, std::string_view bytes) {
  empty_poll_at_ = 0;
  entry& to = at(number);
  const ssize_t count = to.channel->write(bytes);
  if (std::cmp_less(count, bytes.size())) to.is_refused = true;
  return count;
}

ssize_t wire::receive(int number, std::span<char> into) {
  entry& from = at(number);
  const std::size_t kept = from.unread.copy(into.data(), into.size());
  if (kept > 0) from.unread.erase(0, kept);
  const ssize_t count = kept > 0 ? static_cast<ssize_t>(kept) : from.channel->read(into);
  if (count > 0 && from.events != 0 && !from.is_polled && (kept > 0 || from.channel->has_input()))
    buffered_.push_back(number);
  return count;
}

void wire::add(int number, std::uint32_t events, std::uint64_t index) {
  entry& added = at(number);
  added.events = events;
  added.index = index;
  if (added.is_polled) return polled_.push_back(number);
  if (!added.unread.empty() || added.channel->has_input()) buffered_.push_back(number);
  if (!epoll_) epoll_.reset(epoll_create1(EPOLL_CLOEXEC));
  epoll_event event{events, {.u64 = index}};
  if (epoll_ctl(epoll_.get(), EPOLL_CTL_ADD, added.channel->descriptor(), &event) != 0)
    throw start_error(std::string("epoll: ") + std::strerror(errno));
}

void wire::advance() {
  if (!stack_ && rings_.empty()) return;
  const auto now = client::clock::now();
  if (stack_) stack_->advance(now);
  for (const int number : rings_) at(number).channel->advance(now);
}

std::span<const epoll_event> wire::wait(nanoseconds timeout) {
  events_.clear();
  const bool may_sleep = epoll_ && !stack_ && polled_.empty();
  const nanoseconds end = may_sleep || timeout == 0 ? 0 : now_ns() + timeout;
  do {
    advance();
    collect_polled_events();
    if (epoll_) collect_socket_events(may_sleep && buffered_.empty() ? timeout : 0);
    count_spinning(events_.empty() && (!may_sleep || timeout == 0));
  } while (events_.empty() && end != 0 && now_ns() < end);
  return events_;
}

void wire::count_spinning(bool has_spun) {
  const nanoseconds before = std::exchange(empty_poll_at_, has_spun ? now_ns() : 0);
  if (has_spun && before != 0) spun_ += empty_poll_at_ - before;
}

void wire::collect_polled_events() {
  for (const int number : polled_) {
    entry& each = at(number);
    std::uint32_t happened = 0;
    if (!each.unread.empty() || each.channel->has_input()) happened = each.events & EPOLLIN;
    if ((each.events & EPOLLOUT) != 0 && each.is_refused && each.channel->has_space()) {
      each.is_refused = false;
      happened |= EPOLLOUT;
    }
    if (happened != 0) events_.push_back({happened, {.u64 = each.index}});
  }
}

int wire::wait_for_sockets(std::span<epoll_event> ready, nanoseconds timeout) {
  constexpr nanoseconds per_millisecond = 1'000'000;
  const auto collect = [&](nanoseconds timeout_ms) {
    return epoll_wait(epoll_.get(), ready.data(), static_cast<int>(ready.size()),
                      static_cast<int>(timeout_ms));
  };
  if (timeout == 0) return collect(0);
  const nanoseconds begin = now_ns();
  const bool is_short = timeout < per_millisecond;  // which epoll_wait() cannot express
  int count = collect(is_short ? 0 : (timeout + per_millisecond - 1) / per_millisecond);
  if (is_short && count == 0) {
    pollfd all{epoll_.get(), POLLIN, 0};
    const timespec span{0, timeout};
    if (ppoll(&all, 1, &span, nullptr) > 0) count = collect(0);
  }
  slept_ += now_ns() - begin;
  return count;
}

void wire::collect_socket_events(nanoseconds timeout) {
  std::array<epoll_event, 512> ready;
  const int count = wait_for_sockets(ready, timeout);
  events_.insert(events_.end(), ready.begin(), ready.begin() + std::max(count, 0));
  for (const int number : buffered_) {
    const std::uint64_t index = at(number).index;
    const auto reports_it = [index](const epoll_event& one) {
      return one.data.u64 == index && (one.events & EPOLLIN) != 0;
    };
    if (std::ranges::none_of(events_, reports_it)) events_.push_back({EPOLLIN, {.u64 = index}});
  }
  buffered_.clear();
}

wire& the_wire() {
  thread_local wire one;
  return one;
}

}  // namespace wirebird::load
