#pragma once

#include "dataplane/base/result.hh"
#include "dataplane/base/static_route.hh"

#include <string_view>
#include <vector>

namespace wirebird::port {

/// Reads `NETWORK/LENGTH@GATEWAY`, the value of the device parameter `route`, and appends it.
[[nodiscard]] result<> read_route(std::string_view text, std::vector<static_route>& routes);

}  // namespace wirebird::port
