#pragma once

#include "dataplane/base/time.hh"

#include <cstdint>

namespace wirebird::worker {

struct worker;

/// What wirebird-control wants done with a client. A worker that lacks the client ignores it.
struct client_command {
  enum class action : std::uint8_t {
    close,
    ask_to_leave,
    close_account_surplus,
    connect_catalogue
  };
  action what = action::close;
  std::uint64_t client = 0;
  std::uint32_t account = 0;  ///< that the catalogue is to get a connection in
};

/// On the worker's thread.
void run_command(client_command, worker&, instant now);

}  // namespace wirebird::worker
