#include "dataplane/broker/link/link_compression.hh"

#include "dataplane/s2/connection.hh"
#include "dataplane/stream/websocket_link.hh"

#include <algorithm>

namespace wirebird::broker {

using protocol::compression_mode;

namespace {

/// Twice the longest CONNECT.
constexpr std::size_t block_bytes_before_login_max = 32 * 1024;

s2::level s2_level_of(compression_mode mode) noexcept {
  switch (mode) {
    case compression_mode::fast: return s2::level::fast;
    case compression_mode::better: return s2::level::better;
    case compression_mode::best: return s2::level::best;
    default: return s2::level::uncompressed;
  }
}

}  // namespace

void link_compression::configure(const protocol::compression_settings& settings,
                                 stream::connection& connection) noexcept {
  is_deflated_ = connection.websocket() != nullptr && connection.websocket()->compresses;
  settings_ = is_deflated_ ? protocol::compression_settings{} : settings;
  is_undecided_ = is_on(settings_.mode);
  mode_ = std::min(settings_.mode, compression_mode::off);
}

std::string_view link_compression::offer() const noexcept {
  return settings_.mode == compression_mode::not_supported ? "" : compression_name(settings_.mode);
}

bool link_compression::agree(compression_mode of_peer) noexcept {
  is_undecided_ = false;
  peer_mode_ = of_peer;
  mode_ = agreed_compression(settings_.mode, of_peer);
  return is_on(mode_);
}

stream::connection& link_compression::start(s2::stage& filters, stream::connection& connection,
                                            stream::handler& session) {
  // nats-server compresses whole WebSocket frames, so the filter lies below them.
  auto* const frames = connection.websocket() == nullptr
                           ? nullptr
                           : static_cast<stream::translating_filter*>(&connection);
  filter_ = frames == nullptr ? &filters.insert(connection, session)
                              : &filters.insert(frames->below(), *frames);
  on_round_trip(connection.facts().round_trip);
  if (frames == nullptr) return *filter_;
  frames->continue_on(*filter_);
  return connection;
}

void link_compression::set_awaits_login(bool awaits) noexcept {
  if (filter_ != nullptr)
    filter_->reader().limit_blocks(awaits ? block_bytes_before_login_max : s2::block_bytes_max);
}

void link_compression::on_round_trip(duration measured) noexcept {
  round_trip_ = measured;
  choose_level();
}

void link_compression::choose_level() noexcept {
  if (filter_ == nullptr) return;
  mode_ = agreed_compression(settings_.mode, peer_mode_);
  if (mode_ == compression_mode::automatic) mode_ = settings_.mode_at(round_trip_);
  filter_->set_level(s2_level_of(mode_));
}

bool link_compression::follow(const protocol::compression_settings& next) noexcept {
  if (is_deflated_) return true;
  // The peer treats all modes alike that ask for compression, and all that refuse it.
  const auto as_seen_by_peer = [](compression_mode mode) {
    return std::clamp(mode, compression_mode::off, compression_mode::automatic);
  };
  const bool is_unaffected = filter_ != nullptr ? next.mode > compression_mode::accept
                                                : !is_undecided_ && !is_on(next.mode);
  if (!is_unaffected && as_seen_by_peer(next.mode) != as_seen_by_peer(settings_.mode)) return false;
  settings_ = next;
  choose_level();
  return true;
}

std::string_view link_compression::fault() const noexcept {
  return filter_ == nullptr ? "" : filter_->reader().fault();
}

stream::handler& link_compression::lowest_handler(stream::handler& session) const noexcept {
  if (filter_ == nullptr) return session;
  return *filter_;
}

}  // namespace wirebird::broker
