#include "control/daemon/monitor/guess_limit.hh"

#include <algorithm>
#include <vector>

#include <boost/asio/ip/network_v6.hpp>

namespace wirebird::control {

namespace {

struct guess_source {
  std::string name;
  guess_limit::clock::duration cost;  ///< of one failure
};

std::vector<guess_source> guess_sources(std::string_view address) {
  namespace ip = boost::asio::ip;
  const guess_limit::clock::duration cost = guess_limit::interval;
  boost::system::error_code error;
  const ip::address_v6 v6 = ip::make_address_v6(address, error);
  if (error) return {{std::string(address), cost}};
  if (v6.is_v4_mapped()) return {{ip::make_address_v4(ip::v4_mapped, v6).to_string(), cost}};
  return {{v6.to_string(), cost},
          {ip::network_v6(v6, 64).canonical().to_string(), cost / guess_limit::network_factor}};
}

}  // namespace

bool guess_limit::allows(std::string_view address, clock::time_point now) const {
  return std::ranges::all_of(guess_sources(address), [&](const guess_source& source) {
    const auto found = clear_at_.find(source.name);
    return found == clear_at_.end() || found->second + source.cost <= now + burst * interval;
  });
}

void guess_limit::charge(std::string_view address, clock::time_point now) {
  const std::vector<guess_source> sources = guess_sources(address);
  for (const guess_source& source : sources) {
    clock::time_point& clear_at = clear_at_[source.name];
    clear_at = std::max(clear_at, now) + source.cost;
  }
  // The sources of this failure stay, or a full table would let a new source guess without limit.
  const auto worth = [&sources](const auto& entry) {
    return std::ranges::count(sources, entry.first, &guess_source::name) > 0
               ? clock::time_point::max()
               : entry.second;
  };
  while (clear_at_.size() > sources_max)
    clear_at_.erase(std::ranges::min_element(clear_at_, {}, worth));
}

void guess_limit::refund(std::string_view address) {
  for (const guess_source& source : guess_sources(address))
    if (const auto found = clear_at_.find(source.name); found != clear_at_.end())
      found->second -= source.cost;
}

}  // namespace wirebird::control
