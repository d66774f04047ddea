#pragma once

#include "dataplane/port/rss.hh"

#include <string>

namespace wirebird::port {

/// The key and the table of receive queues of a kernel interface, as `ethtool -x` shows them. The
/// table is empty if the driver does not report both, or uses another hash than Toeplitz.
[[nodiscard]] rss_layout rss_of_interface(const std::string& name);

}  // namespace wirebird::port
