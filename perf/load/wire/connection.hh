// One client connection of the load tool: dialled and set up with blocking calls that have a
// deadline, then switched to non-blocking for the run. Owned by its mode, one thread.
#pragma once

#include "perf/load/options.hh"

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

namespace wirebird::load {

// A file descriptor that is closed once.
class descriptor {
 public:
  descriptor() = default;
  explicit descriptor(int number) : number_(number) {}
  descriptor(descriptor&& other) noexcept : number_(std::exchange(other.number_, -1)) {}
  descriptor& operator=(descriptor&& other) noexcept {
    std::swap(number_, other.number_);
    return *this;
  }
  descriptor(const descriptor&) = delete;
  descriptor& operator=(const descriptor&) = delete;
  ~descriptor();

  [[nodiscard]] int number() const { return number_; }
  [[nodiscard]] bool is_open() const { return number_ >= 0; }

 private:
  int number_ = -1;
};

// What TLS and credentials add to the start of each connection. Both calls may throw.
class handshake {
 public:
  virtual ~handshake() = default;
  virtual void before_info(int number, const server_address&) const = 0;
  // returns: the members of CONNECT that log in, or an empty text.
  [[nodiscard]] virtual std::string after_info(int number, const server_address&,
                                               std::string_view json) const = 0;
};

// Without one, connections use clear text and only the login that set_up() gets.
void use_handshake(std::unique_ptr<const handshake>);

class connection {
 public:
  // Connects and waits for INFO. throws: start_error when what answers is no NATS server.
  connection(const std::string& host, const std::string& port);
  ~connection();
  connection(connection&& other) noexcept : number_(-1) { *this = std::move(other); }
  connection& operator=(connection&& other) noexcept {
    info_.swap(other.info_);
    credentials_.swap(other.credentials_);
    std::swap(number_, other.number_);
    return *this;
  }
  connection(const connection&) = delete;
  connection& operator=(const connection&) = delete;

  // Sends CONNECT and the given SUB lines (may be empty), and waits until the server has taken
  // them in (PONG). throws: start_error on -ERR, end of stream, or 10 s of silence.
  // `login`: USER:PASSWORD, or empty.
  void set_up(std::string_view subscriptions, std::string_view login = {},
              bool takes_headers = false);
  // From here on reads and writes do not wait.
  void start();

  // On the_wire(); its descriptor where that is the kernel's sockets.
  [[nodiscard]] int number() const { return number_; }
  // The JSON of the server's latest INFO until the end of set_up().
  [[nodiscard]] const std::string& info() const { return info_; }

 private:
  void send_all(std::string_view text);
  // The next line without CR LF. Takes no byte beyond it.
  std::string read_line();

  int number_;
  std::string info_;
  std::string credentials_;
};

// Lifts the limit of open files to what this process may have.
// throws: start_error when fewer than `wanted` are allowed.
void allow_connections(std::uint64_t wanted);

}  // namespace wirebird::load
