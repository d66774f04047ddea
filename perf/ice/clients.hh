#pragma once

#include "dataplane/base/random.hh"
#include "perf/ice/scenario.hh"
#include "perf/ice/tls_session.hh"

#include <chrono>
#include <cstdint>
#include <ctime>
#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace wirebird::ice {

using std::chrono::nanoseconds;

enum class phase : std::uint8_t { login, warm_up, measurement, drain, done };

/// The clients of a scenario, for any transport. They log in, repeat their prepared bytes, and
/// count what arrives without reading it. A wrong count or a stall ends the process.
class clients {
 public:
  explicit clients(const settings&);

  [[nodiscard]] std::size_t size() const noexcept { return streams_.size(); }
  [[nodiscard]] phase current_phase() const noexcept { return phase_; }
  [[nodiscard]] bool is_wire_timed() const noexcept { return !plan_.is_lone; }
  /// returns: whether the next phase has begun.
  [[nodiscard]] bool advance(nanoseconds now);
  /// returns: the members of a JSON object. requires: the measurement has ended.
  [[nodiscard]] std::string report() const;

  [[nodiscard]] std::optional<std::uint32_t> next_to_connect() noexcept;
  /// returns: a client that has new output.
  [[nodiscard]] std::optional<std::uint32_t> next_to_send();
  /// The quiet client does not queue behind the others, so its transport calls send_probe().
  [[nodiscard]] nanoseconds probe_due() const noexcept { return probe_due_; }
  /// returns: the quiet client, which now has output.
  [[nodiscard]] std::uint32_t send_probe();

  /// returns: the next contiguous piece of what the client has to send.
  [[nodiscard]] std::string_view output(std::uint32_t client) const noexcept {
    const stream& own = streams_[client];
    return own.text.substr(own.position, own.unsent);
  }
  void on_sent(std::uint32_t client, std::size_t bytes);
  /// Whether the client will send data that can carry an ACK.
  [[nodiscard]] bool is_sender(std::uint32_t client) const noexcept {
    return streams_[client].write_bytes > 0 && client != plan_.quiet_client;
  }

  /// Takes the server's bytes in order. returns: the count for on_delivered(), which a model of a
  /// wire calls later, when the buffer may be gone.
  [[nodiscard]] std::size_t inspect(std::uint32_t client, std::string_view bytes);
  void on_delivered(std::uint32_t client, std::size_t bytes, nanoseconds now);

 private:
  /// All that a message touches, in one line of the cache that the clients share with the worker.
  struct alignas(64) stream {
    std::string_view text;
    std::uint64_t received = 0;
    std::size_t position = 0;
    std::size_t unsent = 0;
    std::uint32_t write_bytes = 0;
    std::uint32_t message_bytes = 1;
    record_counter records;
    bool responds = false;
  };
  struct session {
    enum class step : std::uint8_t { info, handshake, pong, done };

    step awaits = step::info;
    std::string input;
    std::string output;  ///< the login, and later a supply of TLS records
    std::optional<tls_session> tls;
    std::size_t encrypted_bytes = 0;
  };

  void log_in(std::uint32_t client, std::string_view bytes);
  void begin_load(nanoseconds now);
  void encrypt_ahead(std::uint32_t client);
  [[nodiscard]] bool is_phase_over(nanoseconds now) const noexcept;
  [[nodiscard]] double delivered_cycles() const noexcept;
  [[nodiscard]] std::uint64_t expected_bytes(std::uint32_t client) const noexcept;
  [[nodiscard]] bool has_missing_bytes() const noexcept;
  void time_spread(nanoseconds now);
  void check_progress();
  void check_counts() const;

  settings settings_;
  scenario plan_;
  std::vector<stream> streams_;
  std::vector<session> sessions_;
  std::deque<std::uint32_t> ready_;
  std::uint32_t connected_ = 0;
  std::uint32_t logged_in_ = 0;

  phase phase_ = phase::login;
  nanoseconds phase_start_{};
  nanoseconds last_delivery_{};
  std::uint64_t turns_ = 0;
  std::uint64_t cycle_bytes_ = 0;
  std::uint64_t delivered_bytes_ = 0;  ///< in whole messages
  double warm_cycles_ = 0;
  double measured_cycles_ = 0;
  nanoseconds measured_time_{};

  std::uint64_t calls_ = 0;
  std::uint64_t progress_ = 0;
  std::time_t progress_time_ = std::time(nullptr);

  nanoseconds now_{};           ///< of the last advance()
  nanoseconds published_at_{};  ///< this and the next: of the last write
  std::uint64_t spread_deliveries_ = 0;
  std::vector<nanoseconds> first_deliveries_;
  std::vector<nanoseconds> last_deliveries_;

  random dice_{1};
  nanoseconds probe_due_ = nanoseconds::max();
  std::optional<nanoseconds> probe_start_;
  std::uint64_t probes_ = 0;
  std::vector<nanoseconds> round_trips_;
};

}  // namespace wirebird::ice
