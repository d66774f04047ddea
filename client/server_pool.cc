#include "client/server_pool.hh"

#include <algorithm>
#include <cstdint>

#include <sys/random.h>

namespace wirebird::client {

namespace {

/// Each round of attempts takes another sample of a larger cluster.
constexpr std::size_t announced_candidates_max = 32;

std::uint32_t random_seed() {
  std::uint32_t seed = 0;
  if (getrandom(&seed, sizeof seed, GRND_NONBLOCK) > 0) return seed;
  return static_cast<std::uint32_t>(clock::now().time_since_epoch().count());
}

auto same_url_as(const server_url& one) {
  return [&one](const server_url& other) {
    return one.host == other.host && one.port == other.port && one.over == other.over &&
           (one.is_announced || other.is_announced || one.user_info == other.user_info);
  };
}

std::optional<server_url> parse_announced(const std::string& text) {
  // Servers announce HOST:PORT. None may direct the client to a socket of this machine.
  if (text.find("://") != text.npos) return std::nullopt;
  try {
    return server_url::parse(text);
  } catch (const failure&) {
    return std::nullopt;
  }
}

}  // namespace

server_pool::server_pool(const connect_settings& settings)
    : given_(settings.servers),
      shuffles_(settings.shuffles_servers),
      skips_announced_(settings.skips_announced_servers),
      random_(random_seed()) {}

std::vector<server_url> server_pool::candidates() {
  std::vector<server_url> all;
  const auto add = [&all](const server_url& url) {
    if (std::ranges::none_of(all, same_url_as(url))) all.push_back(url);
  };
  const auto latest = std::ranges::find_if(given_, same_url_as(latest_));
  const bool follows_given_order = latest != given_.end() && !latest_.is_announced;
  if (follows_given_order) std::for_each(latest + 1, given_.end(), add);
  std::ranges::shuffle(announced_, random_);
  for (std::size_t i = 0; i < std::min(announced_.size(), announced_candidates_max); ++i) {
    const auto given = std::ranges::find_if(given_, same_url_as(announced_[i]));
    if (given == given_.end())
      add(announced_[i]);
    else if (!follows_given_order)
      add(*given);
  }
  std::ranges::for_each(given_, add);
  if (shuffles_) std::ranges::shuffle(all, random_);
  if (const auto last = std::ranges::find_if(all, same_url_as(latest_)); last != all.end())
    std::rotate(last, last + 1, all.end());
  std::ranges::stable_partition(all, [this](const server_url& each) {
    return each.is_local() && !(avoids_latest_ && same_url_as(latest_)(each));
  });
  return all;
}

void server_pool::learn_from(const connection& link) {
  latest_ = link.server();
  avoids_latest_ = false;
  if (skips_announced_ || latest_.is_local() || link.info().connect_urls.empty()) return;
  announced_.clear();
  for (const std::string& each : link.info().connect_urls) {
    std::optional<server_url> url = parse_announced(each);
    if (!url) continue;
    url->is_announced = true;
    url->user_info = latest_.user_info;
    url->demands_tls = link.is_secure();
    // Servers announce addresses, but certificates usually have the name that the user gave.
    if (is_ip_address(url->host) && !is_ip_address(latest_.tls_name()))
      url->certified_name = latest_.tls_name();
    announced_.push_back(std::move(*url));
  }
}

}  // namespace wirebird::client
