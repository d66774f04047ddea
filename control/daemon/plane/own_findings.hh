#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace wirebird::control {

/// The findings that this server has made by itself, as pages show them.
struct own_findings {
  struct count {
    std::string_view kind;
    std::string_view severity;
    std::uint64_t active = 0;
  };

  std::string json;           ///< the member `findings` of NODEZ
  std::vector<count> counts;  ///< of every kind
};

}  // namespace wirebird::control
