// libwirebird for C++17 and later. wirebird.h describes the functions.
#pragma once

#include <algorithm>
#include <chrono>
#include <climits>
#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <memory>
#include <new>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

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

namespace detail {

inline wirebird_bytes bytes(std::string_view text) noexcept {
  return {text.data(), text.size()};
}

inline std::string_view view(wirebird_bytes text) noexcept {
  return {text.data, text.size};
}

/// A C function would read only the part in front of a zero byte.
inline std::string c_string(std::string_view text) {
  if (text.find('\0') != text.npos) throw error(WIREBIRD_INVALID, "a text contains a zero byte");
  return std::string(text);
}

}  // namespace detail

[[nodiscard]] inline std::string_view name_of(wirebird_status status) noexcept {
  return wirebird_status_name(status);
}

/// The name and the value of a header.
using header_field = std::pair<std::string_view, std::string_view>;

/// Builds the headers of a message. It keeps its memory, so it can serve many messages.
class header_block {
 public:
  header_block() = default;
  header_block(std::initializer_list<header_field> fields) {
    for (const header_field& each : fields) add(each.first, each.second);
  }

  /// Throws an `error` for a bad name, or for a line break or a zero byte in the value.
  header_block& add(std::string_view name, std::string_view value) {
    constexpr std::size_t framing = sizeof "NATS/1.0\r\n: \r\n\r\n";
    field_.assign(name).append(1, '\0').append(value);
    std::size_t size = text_.size();
    text_.resize(size + field_.size() + framing);
    const bool is_added = std::count(field_.begin(), field_.end(), '\0') == 1 &&
                          wirebird_add_header(text_.data(), text_.size(), &size, field_.c_str(),
                                              field_.c_str() + name.size() + 1) == WIREBIRD_OK;
    text_.resize(size);
    if (!is_added) throw error(WIREBIRD_INVALID, "the name or the value of a header is not valid");
    return *this;
  }
  void clear() noexcept { text_.clear(); }
  operator std::string_view() const noexcept { return text_; }

 private:
  std::string text_, field_;
};

/// What all calls that do not block have.
class call {
 public:
  static constexpr std::chrono::microseconds forever = std::chrono::microseconds::max();

  /// A timeout that is not positive is a deadline that has passed, so the call times out at once.
  call(std::uint64_t tag, std::chrono::microseconds timeout, unsigned flags = 0) noexcept
      : raw_{tag, timeout == forever ? -1 : std::max<std::int64_t>(timeout.count(), 1), flags} {}

 private:
  friend class connection;
  wirebird_call raw_;
};

/// What a stream checks before it stores a message.
struct store_options {
  std::string_view id{};
  wirebird_expectation expects = WIREBIRD_EXPECT_NOTHING;
  std::uint64_t sequence = 0;
};

/// As wirebird_delivery.
struct delivery {
  std::uint64_t sequence = 0, attempts = 0, pending = 0;
  std::chrono::time_point<std::chrono::system_clock, std::chrono::nanoseconds> time{};
  std::string_view key{};
  bool is_deleted = false;
};

/// A view of a message. It owns none of its bytes.
class message {
 public:
  message() = default;
  message(std::string_view to, std::string_view data, std::string_view reply_to = {},
          std::string_view block = {}) noexcept
      : raw_{detail::bytes(to), detail::bytes(data), detail::bytes(reply_to), detail::bytes(block),
             0} {}

  [[nodiscard]] std::string_view subject() const noexcept { return detail::view(raw_.subject); }
  [[nodiscard]] std::string_view payload() const noexcept { return detail::view(raw_.payload); }
  [[nodiscard]] std::string_view reply() const noexcept { return detail::view(raw_.reply); }
  [[nodiscard]] std::string_view headers() const noexcept { return detail::view(raw_.headers); }
  [[nodiscard]] std::string_view header(const char* name) const noexcept {
    return detail::view(wirebird_header(&raw_, name));
  }
  [[nodiscard]] std::string_view header(std::string_view name) const {
    return header(detail::c_string(name).c_str());
  }
  [[nodiscard]] std::vector<header_field> header_list() const {
    std::vector<wirebird_header_field> fields(wirebird_list_headers(&raw_, nullptr, 0));
    wirebird_list_headers(&raw_, fields.data(), fields.size());
    std::vector<header_field> all;
    all.reserve(fields.size());
    for (const auto& each : fields)
      all.emplace_back(detail::view(each.name), detail::view(each.value));
    return all;
  }
  /// 0 for data.
  [[nodiscard]] int status() const noexcept { return wirebird_message_status(&raw_); }
  [[nodiscard]] std::string_view status_text() const noexcept {
    return detail::view(wirebird_message_status_text(&raw_));
  }
  [[nodiscard]] std::uint64_t subscription() const noexcept { return raw_.subscription; }
  /// Nothing unless the message is from a consumer or a watch.
  [[nodiscard]] std::optional<wirebird::delivery> delivery() const noexcept {
    wirebird_delivery found;
    if (wirebird_message_delivery(&raw_, &found) != WIREBIRD_OK) return std::nullopt;
    wirebird::delivery result{found.sequence,          found.attempts,       found.pending, {},
                              detail::view(found.key), found.is_deleted != 0};
    result.time += std::chrono::nanoseconds(found.time_ns);
    return result;
  }

 private:
  friend class connection;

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
  explicit connection(std::string_view urls) : connection() { connect(urls); }

  void set(const char* name, const char* value) { check(wirebird_set(get(), name, value)); }
  void set(std::string_view name, std::string_view value) {
    set(detail::c_string(name).c_str(), detail::c_string(value).c_str());
  }
  /// For the options whose names end with -ms.
  void set(std::string_view name, timeout time) { set(name, std::to_string(count(time))); }
  /// Needs libwirebird-nic.
  void use_nic(const char* nic, const char* ip, const char* gateway = nullptr) {
    check(wirebird_use_nic(get(), nic, ip, gateway));
  }
  void connect(const char* urls) { check(wirebird_connect(get(), urls)); }
  void connect(std::string_view urls) { connect(detail::c_string(urls).c_str()); }
  std::uint64_t subscribe(const char* subject, const char* queue = nullptr) {
    std::uint64_t id = 0;
    check(wirebird_subscribe(get(), subject, queue, &id));
    return id;
  }
  std::uint64_t subscribe(std::string_view subject, std::string_view queue = {}) {
    return subscribe(detail::c_string(subject).c_str(), detail::c_string(queue).c_str());
  }
  std::uint64_t consume(std::string_view stream, std::string_view consumer, unsigned batch) {
    std::uint64_t id = 0;
    check(wirebird_consume(get(), detail::bytes(stream), detail::bytes(consumer), batch, &id));
    return id;
  }
  std::uint64_t bucket_watch(std::string_view bucket, std::string_view keys = ">") {
    std::uint64_t id = 0;
    check(wirebird_bucket_watch(get(), detail::bytes(bucket), detail::bytes(keys), &id));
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

  [[nodiscard]] wirebird_status start_request(const message& sent, call how) noexcept {
    return wirebird_start_request(get(), &sent.raw_, how.raw_);
  }
  [[nodiscard]] wirebird_status stream_publish(const message& sent, call how) noexcept {
    return wirebird_stream_publish(get(), &sent.raw_, nullptr, how.raw_);
  }
  [[nodiscard]] wirebird_status stream_publish(const message& sent, const store_options& options,
                                               call how) noexcept {
    const wirebird_store_options raw{detail::bytes(options.id), options.expects, options.sequence};
    return wirebird_stream_publish(get(), &sent.raw_, &raw, how.raw_);
  }
  [[nodiscard]] wirebird_status bucket_get(std::string_view bucket, std::string_view key,
                                           call how) noexcept {
    return wirebird_bucket_get(get(), detail::bytes(bucket), detail::bytes(key), how.raw_);
  }
  [[nodiscard]] wirebird_status bucket_put(std::string_view bucket, std::string_view key,
                                           std::string_view value, call how) noexcept {
    return wirebird_bucket_put(get(), detail::bytes(bucket), detail::bytes(key),
                               detail::bytes(value), how.raw_);
  }
  [[nodiscard]] wirebird_status bucket_create(std::string_view bucket, std::string_view key,
                                              std::string_view value, call how) noexcept {
    return wirebird_bucket_create(get(), detail::bytes(bucket), detail::bytes(key),
                                  detail::bytes(value), how.raw_);
  }
  [[nodiscard]] wirebird_status bucket_update(std::string_view bucket, std::string_view key,
                                              std::string_view value, std::uint64_t revision,
                                              call how) noexcept {
    return wirebird_bucket_update(get(), detail::bytes(bucket), detail::bytes(key),
                                  detail::bytes(value), revision, how.raw_);
  }
  [[nodiscard]] wirebird_status bucket_delete(std::string_view bucket, std::string_view key,
                                              std::uint64_t revision, call how) noexcept {
    return wirebird_bucket_delete(get(), detail::bytes(bucket), detail::bytes(key), revision,
                                  how.raw_);
  }
  [[nodiscard]] wirebird_status ack(const message& done, unsigned flags = 0) noexcept {
    return wirebird_ack(get(), &done.raw_, flags);
  }
  [[nodiscard]] wirebird_status nak(const message& failed, std::chrono::microseconds delay = {},
                                    unsigned flags = 0) noexcept {
    return wirebird_nak(get(), &failed.raw_, delay.count(), flags);
  }
  [[nodiscard]] wirebird_status term(const message& failed, unsigned flags = 0) noexcept {
    return wirebird_term(get(), &failed.raw_, flags);
  }

  [[nodiscard]] const wirebird_outcome& outcome() const noexcept {
    return *wirebird_last_outcome(get());
  }
  [[nodiscard]] const wirebird_info& info() {
    const wirebird_info* const found = wirebird_get_info(get());
    if (found == nullptr) throw std::bad_alloc();
    return *found;
  }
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
