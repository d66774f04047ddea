// Owns one connection of the_wire(). One thread.
#pragma once

#include "perf/load/wire/open_files.hh"
#include "perf/load/wire/wire.hh"

#include <string>
#include <string_view>
#include <utility>

namespace wirebird::load {

class connection {
 public:
  connection(const std::string& host, const std::string& port) : server_{host, port} {}
  ~connection() {
    if (number_ >= 0) the_wire().close(number_);
  }
  connection(connection&& other) noexcept { *this = std::move(other); }
  connection& operator=(connection&& other) noexcept {
    std::swap(server_, other.server_);
    std::swap(number_, other.number_);
    return *this;
  }

  // As wire::connect().
  void set_up(std::string_view subscriptions, std::string_view login = {},
              bool takes_headers = false, bool takes_no_responders = false) {
    number_ = the_wire().connect(server_, subscriptions, login, takes_headers, takes_no_responders);
  }
  [[nodiscard]] int number() const { return number_; }

 private:
  server_address server_;
  int number_ = -1;
};

}  // namespace wirebird::load
