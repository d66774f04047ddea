#pragma once

#include "control/config/rows/option.hh"

#include <string>

namespace wirebird::config {

/// Reads a path that must fit into the address of a Unix socket.
void read_socket_path(reading&, const entry&, std::string& field);

/// Derives the login rules of the listener, once the users and the TLS options are known.
void settle_unix_socket(reading&);

}  // namespace wirebird::config
