#include "control/server/ocsp/response_cache.hh"

#include "control/server/ocsp/nats_cache.hh"
#include "control/server/ocsp/stored_file.hh"
#include "protocol/base64.hh"
#include "protocol/json_writer.hh"

#include <algorithm>
#include <chrono>
#include <sstream>
#include <utility>

namespace wirebird::agent::ocsp {

namespace {

constexpr std::size_t cache_bytes_max = std::size_t{32} << 20;
constexpr std::size_t item_overhead_bytes = 200;
constexpr std::array all_statuses{status::good, status::revoked, status::unknown};

response unproven_revocation() {
  return {"", status::revoked, 0, std::nullopt};
}

}  // namespace

void response_cache::use(const config::ocsp_cache_options& next, instant now) {
  save();
  const bool is_another = next.is_on != options_.is_on || next.directory != options_.directory;
  options_ = next;
  save_at_ = now + options_.save_interval;
  if (!is_another) return;
  while (!items_.empty()) erase(items_.begin());
  if (options_.is_on) load();
  is_saved_ = true;
  if (options_.is_on) import_revocations();
}

/// Each line is `FINGERPRINT STATUS RESPONSE`, with the first and the last in base64.
void response_cache::load() {
  const result<std::string> text = read_stored_file(path(), 2 * cache_bytes_max);
  if (!text)
    return out_.lines.push_back(
        {log_level::warning, "Unable to load OCSP peer cache: " + text.error()});
  std::istringstream lines(*text);
  std::size_t damaged = 0;
  for (std::string line; std::getline(lines, line);) {
    std::string key, name, body;
    std::istringstream(line) >> key >> name >> body;
    const std::string fingerprint = protocol::from_base64(key).value_or("");
    const std::optional<std::string> der = protocol::from_base64(body);
    const auto* const says = std::ranges::find(all_statuses, name, status_name);
    if (fingerprint.size() == 32 && der && says != all_statuses.end())
      insert(fingerprint, {{*der, *says, 0, std::nullopt}, false});
    else if (!key.empty())
      ++damaged;
  }
  if (damaged > 0)
    out_.lines.push_back(
        {log_level::warning, "Ignored " + std::to_string(damaged) + " damaged lines of " + path()});
}

void response_cache::import_revocations() {
  const std::string file = options_.directory + "/cache.json";
  const result<nats_revocations> found = read_nats_revocations(file);
  if (!found)
    return out_.lines.push_back(
        {log_level::warning,
         "Unable to load the OCSP peer cache of nats-server: " + found.error()});
  for (const auto& [fingerprint, time] : found->cached_at) {
    if (const auto own = items_.find(fingerprint); own != items_.end())
      own->second.revoked_at = time;
    else
      insert(fingerprint, {unproven_revocation(), false});
  }
  if (found->damaged_entries > 0)
    out_.lines.push_back({log_level::warning, "Ignored " + std::to_string(found->damaged_entries) +
                                                  " damaged entries of " + file});
}

/// A revocation that cannot be verified, for example because its signer has expired, stays until a
/// responder answers. Otherwise `allow_when_ca_unreachable` would admit the peer.
void response_cache::verify(const question& asked, item_map::iterator place) {
  const item& stored = place->second;
  const result<response> verified = asked.verify(stored.content.der);
  if (verified && (verified->says == status::revoked || verified->this_update > stored.revoked_at))
    return store(asked, *verified);
  if (stored.content.says == status::revoked) return;
  if (stored.revoked_at != 0)
    insert(asked.subject.fingerprint(), {unproven_revocation(), false});
  else
    erase(place);
}

void response_cache::save() {
  if (is_saved_) return;
  std::string text;
  for (const auto& [fingerprint, each] : items_) {
    text.append(protocol::to_base64(fingerprint)).append(" ");
    text.append(status_name(each.content.says)).append(" ");
    text.append(protocol::to_base64(each.content.der)).append("\n");
  }
  const result<> written = write_stored_file(path(), text);
  is_saved_ = written.has_value();
  if (!written)
    out_.lines.push_back({log_level::error, "Unable to save OCSP peer cache: " + written.error()});
}

response_cache::finding response_cache::find(const question& asked,
                                             const config::ocsp_peer_options& rules) {
  const std::string fingerprint = asked.subject.fingerprint();
  auto place = items_.find(fingerprint);
  if (place != items_.end() && !place->second.is_verified) {
    verify(asked, place);
    place = items_.find(fingerprint);
  }
  finding found;
  found.was_revoked = place != items_.end() && place->second.content.says == status::revoked;
  if (place != items_.end() && place->second.is_verified) {
    const response& known = place->second.content;
    if (known.is_current(rules.default_lifetime, rules.clock_skew))
      found.current = known.says;
    else if (!found.was_revoked || !options_.preserves_revoked)
      erase(place);
  }
  if (options_.is_on) ++(found.current ? hits_ : misses_);
  return found;
}

void response_cache::store(const question& asked, const response& verified) {
  if (options_.is_on) insert(asked.subject.fingerprint(), {verified, true});
}

/// A full cache drops the neighbours of the new item, which is a random choice, but no revocation.
void response_cache::insert(const std::string& fingerprint, item added) {
  const std::size_t size = added.content.der.size() + item_overhead_bytes;
  auto next = items_.lower_bound(fingerprint);
  if (next != items_.end() && next->first == fingerprint) next = erase(next);
  for (std::size_t left = items_.size(); bytes_ + size > cache_bytes_max; --left) {
    if (left == 0) return;
    if (next == items_.end()) next = items_.begin();
    next = next->second.content.says == status::revoked ? std::next(next) : erase(next);
  }
  bytes_ += size;
  ++by_status_[static_cast<std::size_t>(added.content.says)];
  items_.emplace(fingerprint, std::move(added));
  is_saved_ = false;
}

response_cache::item_map::iterator response_cache::erase(item_map::iterator place) {
  bytes_ -= place->second.content.der.size() + item_overhead_bytes;
  --by_status_[static_cast<std::size_t>(place->second.content.says)];
  is_saved_ = false;
  return items_.erase(place);
}

std::string response_cache::statistics() const {
  if (!options_.is_on) return "";
  protocol::json_object_writer json;
  json.add("cache_type", "local");
  json.add_unless_zero("cache_hits", hits_);
  json.add_unless_zero("cache_misses", misses_);
  json.add_unless_zero("cached_responses", items_.size());
  for (const status each : all_statuses)
    json.add_unless_zero("cached_" + status_name(each) + "_responses",
                         by_status_[static_cast<std::size_t>(each)]);
  return std::move(json).finish();
}

instant response_cache::run(instant now) {
  if (now >= save_at_) {
    save();
    save_at_ = now + options_.save_interval;
  }
  if (now < report_at_) return std::min(report_at_, save_at_);
  if (std::string text = statistics(); text != reported_) {
    out_.cache_statistics = reported_ = std::move(text);
    report_at_ = now + std::chrono::seconds(1);
  }
  return save_at_;
}

}  // namespace wirebird::agent::ocsp
