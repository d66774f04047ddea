#include "control/daemon/gateway/server.hh"

#include "control/common/go_text.hh"

#include <algorithm>
#include <chrono>
#include <optional>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include <sys/socket.h>

namespace wirebird::control::gateway {

namespace {

constexpr std::string_view health_name = "_health";
/// After a start, connections wait so long in the kernel for the catalogue, rather than get a 503.
constexpr std::chrono::seconds start_time_max{2};

/// W3C Trace Context, section 3.2.
bool is_traceparent(std::string_view text) {
  constexpr std::string_view form = "00-00000000000000000000000000000000-0000000000000000-00";
  const auto fits = [](char one, char wanted) {
    return wanted == '-' ? one == '-' : (one >= '0' && one <= '9') || (one >= 'a' && one <= 'f');
  };
  const auto is_zero = [&](std::size_t from, std::size_t size) {
    return text.substr(from, size) == form.substr(from, size);
  };
  return std::ranges::equal(text, form, fits) && !is_zero(3, 32) && !is_zero(36, 16);
}

}  // namespace

// Asio needs the family of a socket only to open one.
server::server(boost::asio::io_context& loop, int listener, const services_settings& wanted,
               requester& broker, const catalogue& services)
    : loop_(loop),
      settings_(wanted),
      broker_(broker),
      catalogue_(services),
      listener_(accepted_connections(loop, listener, AF_INET6)),
      timer_(loop),
      backends_(loop, wanted.proxy_allow),
      accept_by_(clock::now() + start_time_max) {
  sweep();
}

void server::accept() {
  listener_->next([this](boost::system::error_code error, connection_source::socket accepted) {
    if (!error) {
      if (clients_.size() >= settings_.max_connections) make_room();
      const auto made =
          std::make_shared<client>(*this, tcp_socket(loop_, tcp::v6(), accepted.release()));
      made->kept.place = clients_.insert(clients_.end(), made);
      made->start();
    }
    accept();
  });
}

/// Cuts the client that has made no progress for longest. In the older half, one that waits for a
/// service goes last.
void server::make_room() {
  auto each = clients_.begin();
  for (std::size_t left = clients_.size() / 2; left > 0; --left, ++each)
    if ((*each)->kept.service.empty()) return (*each)->cut(cut_reason::max_connections);
  clients_.front()->cut(cut_reason::max_connections);
}

void server::hold(client& one, std::size_t bytes) {
  held_bytes_ += bytes - std::exchange(one.kept.held_bytes, bytes);
  while (held_bytes_ > settings_.max_memory) {
    const auto is_above_share = [share = settings_.max_memory / clients_.size()](const auto& each) {
      return each->kept.held_bytes > share;
    };
    (*std::ranges::find_if(clients_, is_above_share))->cut(cut_reason::max_memory);
  }
}

void server::remove(client& one) {
  stop_waiting(one);
  held_bytes_ -= one.kept.held_bytes;
  clients_.erase(one.kept.place);
}

void server::sweep() {
  const auto since_1970 = std::chrono::system_clock::now().time_since_epoch();
  date_field_ = "Date: " + http_date(since_1970 / std::chrono::nanoseconds(1)) + "\r\n";
  const clock::time_point now = clock::now();
  if (accept_by_ != clock::time_point::max() && (catalogue_.is_complete() || now >= accept_by_)) {
    accept_by_ = clock::time_point::max();
    accept();
  }
  // A copy, because clients move and leave.
  for (const auto& each : std::vector(clients_.begin(), clients_.end())) each->sweep(now);
  backends_.sweep(now);
  timer_.expires_after(sweep_interval);
  timer_.async_wait([this](boost::system::error_code) { sweep(); });
}

std::unique_ptr<call> server::dispatch(client& from) {
  message& asked = from.request();
  complete_trace(asked.traceparent);
  std::optional<service_path> path = service_path::parse(asked.target);
  if (path && path->version.empty()) path->version = asked.accept_version;
  const destination to = path ? destination_of(*path) : destination(result::bad_path);
  if (const result* const own = std::get_if<result>(&to)) {
    from.respond(*own);
    return nullptr;
  }
  from.kept.service = path->name;
  if (++waiting_[from.kept.service] > settings_.max_requests) {
    from.respond(result::busy);
    return nullptr;
  }
  if (const std::string* const subject = std::get_if<std::string>(&to))
    return call_subject(from, *path, broker_, *subject);
  return call_http(from, *path, backends_, std::get<http_addresses>(to));
}

destination server::destination_of(const service_path& path) const {
  if (!catalogue_.is_complete()) return result::unavailable;
  if (path.name == health_name) return is_leaving() ? result::unavailable : result::healthy;
  return find_destination(path, catalogue_.confirmed(path.name), settings_);
}

/// The gateway records no span, so a valid value passes as it is. A new trace is marked as sampled:
/// services follow their caller, and would record nothing otherwise.
void server::complete_trace(std::string& traceparent) {
  if (is_traceparent(traceparent)) return;
  traceparent = "00-";
  append_hex(traceparent, random_.next());
  append_hex(traceparent, random_.next());
  traceparent += '-';
  append_hex(traceparent, random_.next());
  traceparent += "-01";
}

void server::on_result(client& one, result what) {
  ++results_[static_cast<std::size_t>(what)];
  stop_waiting(one);
}

void server::stop_waiting(client& one) {
  if (one.kept.service.empty()) return;
  const auto found = waiting_.find(one.kept.service);
  if (--found->second == 0) waiting_.erase(found);
  one.kept.service.clear();
}

void server::add_figures(services_report& to) const {
  for (std::size_t i = 0; i < results_.size(); ++i)
    to.results.emplace(result_texts[i].name, results_[i]);
  for (std::size_t i = 0; i < cuts_.size(); ++i) to.cuts.emplace(cut_names[i], cuts_[i]);
  for (service_instance& each : to.instances) backends_.add_counts(each);
  to.connections = clients_.size();
  to.held_bytes = held_bytes_;
}

}  // namespace wirebird::control::gateway
