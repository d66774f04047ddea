#include "perf/load/jetstream/api.hh"

#include "perf/load/jetstream/errors.hh"

#include <algorithm>
#include <utility>

namespace wirebird::load {

namespace {

/// The timeout of nats.go, which a short --drain does not lower.
constexpr nanoseconds api_timeout_min = 5 * nanoseconds_per_second;
constexpr nanoseconds resend_after_silence = 2 * nanoseconds_per_second;
constexpr nanoseconds resend_after_refusal = 50'000'000;
/// A wait is this short so that it notices an interruption.
constexpr nanoseconds api_poll_interval = 10'000'000;

/// Gives a connection another handler for a while.
class borrowed_handler {
 public:
  borrowed_handler(client_connection& link, std::function<void(const received_message&)> handler)
      : link_(link), former_(std::exchange(link.on_message, std::move(handler))) {}
  borrowed_handler(const borrowed_handler&) = delete;
  borrowed_handler& operator=(const borrowed_handler&) = delete;
  ~borrowed_handler() { link_.on_message = std::move(former_); }

 private:
  client_connection& link_;
  std::function<void(const received_message&)> former_;
};

}  // namespace

std::string api_prefix_of(const options& settings) {
  const std::string& domain = settings.jetstream.domain;
  return domain.empty() ? "$JS.API." : "$JS." + domain + ".API.";
}

nanoseconds api_timeout_of(const options& settings) {
  return std::max(settings.drain, api_timeout_min);
}

api_client::outcome api_client::exchange(const std::string& subject, std::string_view body,
                                         bool expects_responder,
                                         const std::function<bool(std::string_view)>& is_final,
                                         std::string& response) {
  const std::string token = api_token_mark + std::to_string(now_ns());
  outcome result = outcome::silence;
  bool is_done = false;
  nanoseconds send_at = 0;
  const borrowed_handler handler(link_, [&](const received_message& message) {
    if (is_done || link_.token_of(message.subject) != token) return;
    result = message.status == "503" ? outcome::no_responders : outcome::answered;
    response = message.payload;
    is_done = result == outcome::answered ? is_final(response) : !expects_responder;
    send_at = now_ns() + resend_after_refusal;
  });
  for (const nanoseconds end = now_ns() + timeout_; !is_done && now_ns() < end;) {
    if (now_ns() >= send_at) {
      link_.request(subject, token, body);
      link_.flush();
      send_at = now_ns() + resend_after_silence;
    }
    link_.poller().poll(api_poll_interval);
  }
  return result;
}

bool api_client::is_single_server() const {
  return link_.info().cluster.empty() && link_.info().jetstream &&
         settings_.jetstream.domain.empty();
}

api_response api_client::ask(const std::string& operation, std::string_view body) {
  const std::string subject = api_prefix_of(settings_) + operation;
  const auto has_leader = [](std::string_view text) {
    return api_response(text).error_code() != api_code::unavailable;
  };
  std::string response;
  const outcome result = exchange(subject, body, false, has_leader, response);
  if (result == outcome::silence)
    throw start_error(std::string("JetStream does not answer, as when ") +
                      (is_single_server() ? "the server's disk is full" : "it has no quorum") +
                      ": no response to " + subject + " within " +
                      std::to_string(timeout_ / nanoseconds_per_second) + " s");
  if (result == outcome::answered) return api_response(response);
  if (const std::string& domain = settings_.jetstream.domain; !domain.empty())
    throw api_error(api_code::not_enabled, "the server reaches no JetStream with the domain " +
                                               domain + ", or the account has no access to it");
  throw api_error(api_code::not_enabled,
                  "the server has no JetStream: " + subject + " has no responders");
}

api_response api_client::ask_uninterrupted(const std::string& operation, std::string_view body) {
  link_.poller().defers_interruption = true;
  try {
    api_response response = ask(operation, body);
    link_.poller().defers_interruption = false;
    return response;
  } catch (...) {
    link_.poller().defers_interruption = false;
    throw;
  }
}

api_response api_client::call(const std::string& operation, std::string_view body,
                              std::string_view action) {
  api_response response = ask(operation, body);
  response.throw_if_error(action);
  return response;
}

std::string api_client::reach(const std::string& subject, std::string_view body) {
  std::string response;
  const outcome result = exchange(
      subject, body, true, [](std::string_view) { return true; }, response);
  if (result == outcome::answered) return response;
  throw unreachable_stream(
      result == outcome::silence
          ? "the stream does not answer, as when the server's disk is full or the stream has no "
            "quorum: no response to " +
                subject
          : "the stream cannot be reached, as when a leaf connection or an import does not pass "
            "its subjects, or the server's disk is full: " +
                subject + " has no responders");
}

}  // namespace wirebird::load
