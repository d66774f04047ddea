#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <boost/asio/ip/network_v4.hpp>
#include <boost/asio/ip/network_v6.hpp>

namespace wirebird::control {

/// A set of IP networks. On the loop.
class networks {
 public:
  /// `texts`: ADDRESS or ADDRESS/LENGTH each. Invalid ones contain no address. Without any, the set
  /// contains everything.
  explicit networks(std::span<const std::string> texts = {});

  /// `address`: text; an invalid address is in no network.
  [[nodiscard]] bool has(std::string_view address) const;

 private:
  bool has_all_ = true;
  std::vector<boost::asio::ip::network_v4> v4_;
  std::vector<boost::asio::ip::network_v6> v6_;
};

/// `host`: an address, or the name `localhost`.
[[nodiscard]] bool is_loopback(std::string_view host);

}  // namespace wirebird::control
