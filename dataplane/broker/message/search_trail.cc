#include "dataplane/broker/message/search_trail.hh"

#include "dataplane/base/check.hh"
#include "dataplane/base/random.hh"
#include "dataplane/broker/connection/publisher.hh"
#include "protocol/route/gateway.hh"

#include <algorithm>
#include <utility>

namespace wirebird::broker {
namespace {

/// A trail is no longer than a subject can be, so it fits every line and every record of a lane.
/// That is room for about 200 sites or 400 servers that refuse a message.
constexpr std::size_t trail_bytes_max = 4096;
/// One step adds at most a level and three marks.
constexpr std::size_t trail_step_bytes_max = 96;
/// A search that fills its trail takes fewer steps.
constexpr std::uint16_t trail_hops_max = 1024;

constexpr std::size_t trail_field_bytes = 2 * sizeof(std::uint32_t);
constexpr std::size_t trail_mark_bytes = 1 + trail_field_bytes;
constexpr std::size_t level_head_bytes = 1 + 3 * trail_field_bytes;

/// The kind is an upper-case letter and the digits are not, so a search finds only whole marks.
std::string text_of_mark(search_trail::mark kind, std::uint32_t digest) {
  return static_cast<char>(kind) + hex_of(digest);
}

}  // namespace

search_place::search_place(std::string_view server_id, const gateway_rules& gateways) noexcept
    : server(short_digest_of(server_id)), has_gateways(gateways.is_on()) {
  if (!gateways.reply_prefix.empty())
    region = short_digest_of(protocol::cluster_hash_of(gateways.reply_prefix));
}

std::optional<search_trail> search_trail::read(std::string_view name) {
  constexpr std::size_t head_bytes = trail_prefix.size() + 1 + 2 * sizeof hops_;
  if (!is_trail(name) || name.size() <= head_bytes || name.size() > trail_bytes_max)
    return std::nullopt;
  const auto hops = read_hex<std::uint16_t>(name.substr(trail_prefix.size() + 1));
  if (!hops || *hops > trail_hops_max) return std::nullopt;
  search_trail found(entrance::returned);
  found.hops_ = *hops;
  found.is_return_ = name[trail_prefix.size()] == 'r';
  std::string_view levels = name.substr(head_bytes, name.size() - head_bytes - 1);
  found.has_level_ = !levels.empty();
  if (levels.empty()) return found;
  if (!levels.ends_with('/')) return std::nullopt;
  levels.remove_suffix(1);
  found.outer_ = levels.substr(0, levels.rfind('/') + 1);
  if (!found.read_level(levels.substr(found.outer_.size()))) return std::nullopt;
  return found;
}

bool search_trail::read_level(std::string_view level) {
  if (level.size() < level_head_bytes || !std::string_view("ighmrc").contains(level.front()) ||
      (level.size() - level_head_bytes) % trail_mark_bytes != 0)
    return false;
  way_ = static_cast<entrance>(level.front());
  level.remove_prefix(1);
  for (std::uint32_t* const field : {&server_, &connection_, &origin_}) {
    const auto value = read_hex<std::uint32_t>(level);
    if (!value) return false;
    *field = *value;
    level.remove_prefix(trail_field_bytes);
  }
  marks_ = level;
  return true;
}

void search_trail::append_level(std::string& text) const {
  text.push_back(static_cast<char>(way_));
  for (const std::uint32_t field : {server_, connection_, origin_}) text.append(hex_of(field));
  text.append(marks_).push_back('/');
}

std::string search_trail::name() const {
  std::string text(trail_prefix);
  text.append(1, is_return_ ? 'r' : 'f').append(hex_of(hops_)).append(outer_);
  if (has_level_) append_level(text);
  return text += trail_end;
}

search_trail search_trail::of(const publication& message, const search_place& self) {
  const link_source* const source = message.from.link;
  search_trail first(entrance::inside);
  if (source == nullptr) return first;
  if (is_in(message.from)) {
    if (std::optional<search_trail> known = read(source->note())) return std::move(*known);
    first.hops_ = trail_hops_max;  // The trail has outgrown its limit on arrival.
    return first;
  }
  const std::string_view origin = source->origin_name();
  if (is_leaf_connection(source->of())) {
    first.server_ = self.server;
    first.connection_ = static_cast<std::uint32_t>(publisher::connection_of(message.from));
  }
  if (source->of() == link_class::hub)
    first.way_ = entrance::hub;
  else if (!origin.empty())
    first.origin_ = short_digest_of(origin);
  // On a route, a message of a gateway looks like one of a client.
  else if (source->of() == link_class::gateway ||
           (source->of() == link_class::route && self.has_gateways))
    first.way_ = entrance::gateway;
  return first;
}

std::string search_trail::of_first_copy(const link_source& hub, const link_peer& leaf) {
  WIREBIRD_ASSERT(hub.of() == link_class::hub && leaf.of == link_class::leaf);
  // This level names no connection, because the importer's account has none that has brought it.
  if (leaf.is_import) return search_trail(entrance::hub).name();
  const bool has_outer_level = std::ranges::count(hub.note(), '/') > 1;
  return std::string(has_outer_level ? hub.note() : std::string_view());
}

bool search_trail::is_unchanged_from(const link_peer& hub,
                                     const search_place& self) const noexcept {
  return (way_ == entrance::hub || way_ == entrance::mapped) && has_entered_through(hub, self) &&
         !marks_.contains(static_cast<char>(mark::site_name));
}

std::uint32_t search_trail::digest_of_link(const search_place& self, std::uint64_t peer) noexcept {
  return self.server ^ static_cast<std::uint32_t>(random(peer).next());
}

bool search_trail::has(mark kind, std::uint32_t digest) const {
  return !marks_.empty() && marks_.contains(text_of_mark(kind, digest));
}

void search_trail::add(mark kind, std::uint32_t digest) {
  if (!has(kind, digest)) marks_.append(text_of_mark(kind, digest));
}

bool search_trail::is_full() const noexcept {
  return hops_ >= trail_hops_max ||
         outer_.size() + marks_.size() + trail_step_bytes_max > trail_bytes_max;
}

void search_trail::begin_level(entrance way, std::uint32_t origin) {
  has_level_ = true;
  way_ = way;
  server_ = connection_ = 0;
  origin_ = origin;
  marks_.clear();
}

void search_trail::depart(const link_peer& to, const search_place& self, bool is_finished) {
  WIREBIRD_ASSERT(has_level_);
  ++hops_;
  is_return_ = false;
  if (to.of == link_class::hub) {
    is_return_ = way_ != entrance::inside;
    has_level_ = false;
  } else if (to.of == link_class::gateway) {
    const std::string before = std::move(marks_);
    begin_level(entrance::gateway, 0);
    for (std::size_t at = 0; at < before.size(); at += trail_mark_bytes)
      if (const auto kind = static_cast<mark>(before[at]);
          kind == mark::site || kind == mark::region)
        marks_.append(before, at, trail_mark_bytes);
    add(mark::region, self.region);
  } else if (to.of == link_class::leaf) {
    is_return_ = may_be_from(to.origin_name);
    if (!has_asked(self.server)) add(mark::asked, self.server);
    add(mark::link, digest_of_link(self, to.number));
  } else {
    add(is_finished ? mark::finished : mark::asked, self.server);
  }
}

void search_trail::arrive(const link_source& source, std::uint64_t connection,
                          std::optional<std::uint64_t> site, const search_place& self) {
  if (source.of() == link_class::hub) {
    if (has_level_) append_level(outer_);
    begin_level(entrance::hub, is_return_ ? any_origin : 0);
    server_ = self.server;
    connection_ = static_cast<std::uint32_t>(connection);
  } else if (source.of() == link_class::leaf) {
    const std::uint32_t name = short_digest_of(source.origin_name());
    if (!has_level_)
      begin_level(is_return_ ? entrance::returned : entrance::inside,
                  is_return_ ? any_origin : name);
    add(mark::site_name, name);
    if (site) add(mark::site, static_cast<std::uint32_t>(*site));
  } else {
    has_level_ = true;
    if (source.of() == link_class::gateway) way_ = entrance::gateway;
  }
}

void search_trail::skip(std::uint64_t peer, const search_place& self) {
  ++hops_;
  add(mark::link, digest_of_link(self, peer));
}

void search_trail::bar_members(const search_place& self) {
  WIREBIRD_ASSERT(way_ == entrance::hub || way_ == entrance::inside);
  way_ = entrance::mapped;
  add(mark::finished, self.server);
}

}  // namespace wirebird::broker
