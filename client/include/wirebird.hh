// libwirebird for C++17 and later. wirebird.h describes the functions.
#pragma once

#include <algorithm>
#include <chrono>
#include <climits>
#include <cstdint>
#include <memory>
#include <new>
#include <stdexcept>
#include <string_view>

#include <wirebird.h>

namespace wirebird {
inline namespace v1 {

class error : public std::runtime_error {
 public:
  error(wirebird_status code, const char* text) : std::runtime_error(text), status_(code) {}
  [[nodiscard]] wirebird_status status() const noexcept { return status_; }

 private:
  wirebird_status status_;
};

/// A view of a message. It owns none of its bytes.
class message {
 public:
  message() = default;
  message(std::string_view to, std::string_view data, std::string_view reply_to = {},
          std::string_view header_block = {}) noexcept
      : raw_{bytes(to), bytes(data), bytes(reply_to), bytes(header_block), 0} {}

  [[nodiscard]] std::string_view subject() const noexcept { return view(raw_.subject); }
  [[nodiscard]] std::string_view payload() const noexcept { return view(raw_.payload); }
  [[nodiscard]] std::string_view reply() const noexcept { return view(raw_.reply); }
  [[nodiscard]] std::string_view headers() const noexcept { return view(raw_.headers); }
  [[nodiscard]] std::string_view header(const char* name) const noexcept {
    return view(wirebird_header(&raw_, name));
  }
  [[nodiscard]] std::uint64_t subscription() const noexcept { return raw_.subscription; }

 private:
  friend class connection;
  static wirebird_bytes bytes(std::string_view text) noexcept { return {text.data(), text.size()}; }
  static std::string_view view(wirebird_bytes text) noexcept { return {text.data, text.size}; }

  wirebird_message raw_{};
};

/// Owns a client. The functions that set it up throw an `error`. Those that move messages return
/// their status, because timeouts and reconnects are ordinary events; check() throws for them.
class connection {
 public:
  using timeout = std::chrono::milliseconds;
  static constexpr timeout forever = timeout::max();

  connection() : client_(wirebird_new(), &wirebird_free) {
    if (!client_) throw std::bad_alloc();
  }
  explicit connection(const char* urls) : connection() { connect(urls); }

  void set(const char* name, const char* value) { check(wirebird_set(get(), name, value)); }
  /// Needs libwirebird-nic.
  void use_nic(const char* nic, const char* ip, const char* gateway = nullptr) {
    check(wirebird_use_nic(get(), nic, ip, gateway));
  }
  void connect(const char* urls) { check(wirebird_connect(get(), urls)); }
  std::uint64_t subscribe(const char* subject, const char* queue = nullptr) {
    std::uint64_t id = 0;
    check(wirebird_subscribe(get(), subject, queue, &id));
    return id;
  }
  void unsubscribe(std::uint64_t id) { check(wirebird_unsubscribe(get(), id)); }
  int prepare_wait() {
    const int descriptor = wirebird_prepare_wait(get());
    if (descriptor < 0) check(WIREBIRD_FAILED);
    return descriptor;
  }

  [[nodiscard]] wirebird_status publish(const message& sent, unsigned flags = 0) noexcept {
    return wirebird_publish(get(), &sent.raw_, flags);
  }
  [[nodiscard]] wirebird_status next(message& received, timeout limit) noexcept {
    return wirebird_next(get(), &received.raw_, count(limit));
  }
  [[nodiscard]] wirebird_status request(const message& sent, message& reply,
                                        timeout limit) noexcept {
    return wirebird_request(get(), &sent.raw_, &reply.raw_, count(limit));
  }
  [[nodiscard]] wirebird_status flush(timeout limit) noexcept {
    return wirebird_flush(get(), count(limit));
  }
  [[nodiscard]] wirebird_status drain() noexcept { return wirebird_drain(get()); }

  void check(wirebird_status status) const {
    if (status != WIREBIRD_OK) throw error(status, last_error());
  }
  [[nodiscard]] const char* last_error() const noexcept { return wirebird_error(get()); }
  [[nodiscard]] wirebird_client* get() const noexcept { return client_.get(); }

 private:
  /// A negative time is a deadline that has passed, so it polls.
  static int count(timeout limit) noexcept {
    return limit == forever ? -1
                            : static_cast<int>(std::clamp<timeout::rep>(limit.count(), 0, INT_MAX));
  }

  std::unique_ptr<wirebird_client, void (*)(wirebird_client*)> client_;
};

}  // namespace v1
}  // namespace wirebird
