#include "dataplane/proxy/tunnel_stage.hh"

#include "dataplane/stream/http_head.hh"
#include "protocol/base64.hh"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

namespace wirebird::proxy {

namespace {

constexpr std::size_t tunnel_response_bytes_max = 16 * 1024;

std::string connect_request(const tunnel_request& request) {
  std::string text = "CONNECT ";
  text.append(request.target).append(" HTTP/1.1\r\nHost: ").append(request.target);
  if (!request.login.empty())
    text.append("\r\nProxy-Authorization: Basic ").append(protocol::to_base64(request.login));
  return text.append("\r\n\r\n");
}

/// returns: the three digits of a response's status; nothing if it is not HTTP.
std::optional<std::string> http_status_of(std::string_view head) {
  if (!head.starts_with("HTTP/1.1 ") && !head.starts_with("HTTP/1.0 ")) return std::nullopt;
  head.remove_prefix(head.find(' ') + 1);
  if (head.find_first_not_of("0123456789") != 3) return std::nullopt;
  return std::string(head.substr(0, 3));
}

}  // namespace

/// One dial, and the handler of its connection until the proxy has responded. It destroys itself
/// when it reports the result.
class tunnel_stage::attempt final : public stream::dial_user,
                                    public stream::handler,
                                    private timer {
 public:
  attempt(tunnel_stage& owner, const tunnel_request& request, stream::dial_user& inside)
      : owner_(owner),
        inside_(&inside),
        request_(connect_request(request)),
        target_(request.target),
        timeout_(request.timeout) {}

  [[nodiscard]] bool is_connected() const noexcept { return wire_ != nullptr; }
  /// Aborts the connection; the dial fails when that has ended.
  void give_up(std::string reason, instant now) {
    if (!is_connected() || failure_) return;
    failure_ = std::move(reason);
    disarm();
    wire_->abort(now);
  }

  stream::handler* on_dialled(std::uint64_t dial, stream::connection& wire, instant now) override {
    if (owner_.is_shut_down_ || !wire.output().append_copy(as_bytes(request_))) {
      on_dial_failed(dial, "the request cannot be sent", now);
      return nullptr;
    }
    dial_ = dial;
    wire_ = &wire;
    owner_.timers_.arm(*this, now + timeout_);
    wire.flush(now);
    return this;
  }
  void on_dial_failed(std::uint64_t dial, std::string_view reason, instant now) override {
    const auto self = owner_.attempts_.extract(this);
    if (inside_ != nullptr)
      inside_->on_dial_failed(
          dial, "proxy CONNECT to " + target_ + " failed: " + std::string(reason), now);
  }

  void on_bytes(slice_queue& unread, instant now) override {
    while (!failure_) {
      const auto state = stream::gather_http_head(unread, response_, tunnel_response_bytes_max);
      if (state == stream::head_state::incomplete) return;
      if (state == stream::head_state::too_long) return give_up("response too long", now);
      const std::optional<std::string> status = http_status_of(std::exchange(response_, {}));
      if (!status) return give_up("malformed response", now);
      if (status->front() == '2') return hand_over(unread, now);
      if (*status == "407") return give_up("status 407, check username and password", now);
      if (status->front() != '1') return give_up("status " + *status, now);
    }
  }
  void on_end_of_stream(instant now) override { give_up("closed without a response", now); }
  void on_progress(instant) override {}
  void on_ended(stream::end_reason reason, instant now) override {
    on_dial_failed(dial_, failure_.value_or(std::string(to_string(reason))), now);
  }

 private:
  void on_timer(instant now) override { give_up("no response in time", now); }

  /// `unread`: what the target has sent already.
  void hand_over(slice_queue& unread, instant now) {
    stream::handler* const next = std::exchange(inside_, nullptr)->on_dialled(dial_, *wire_, now);
    if (next == nullptr) return give_up("not wanted", now);
    const auto self = owner_.attempts_.extract(this);
    wire_->set_handler(*next);
    if (!unread.empty()) next->on_bytes(unread, now);
  }

  tunnel_stage& owner_;
  stream::dial_user* inside_;  ///< until it has heard the result
  stream::connection* wire_ = nullptr;
  std::string request_;
  std::string target_;
  std::string response_;  ///< as far as it has arrived
  std::optional<std::string> failure_;
  duration timeout_;
  std::uint64_t dial_ = 0;
};

tunnel_stage::tunnel_stage(timer_wheel& timers) : timers_(timers) {}

tunnel_stage::~tunnel_stage() = default;

stream::dial_user& tunnel_stage::wrap(const tunnel_request& request, stream::dial_user& inside) {
  auto new_attempt = std::make_unique<attempt>(*this, request, inside);
  attempt& added = *new_attempt;
  attempts_.emplace(&added, std::move(new_attempt));
  return added;
}

void tunnel_stage::shutdown(instant now) {
  is_shut_down_ = true;
  for (const auto& each : attempts_) each.second->give_up("the server ends", now);
}

std::size_t tunnel_stage::connections() const noexcept {
  return static_cast<std::size_t>(std::ranges::count_if(
      attempts_, [](const auto& each) { return each.second->is_connected(); }));
}

}  // namespace wirebird::proxy
