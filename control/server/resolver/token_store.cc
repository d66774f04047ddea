#include "control/server/resolver/token_store.hh"

#include "control/server/network/sha256.hh"

#include <algorithm>
#include <utility>

namespace wirebird::agent {

namespace {

constexpr std::uint64_t default_cache_limit = 1000;

std::optional<auth::public_key> account_key_of(std::string_view text) noexcept {
  return auth::read_nkey(auth::key_role::account, text);
}

std::string account_key_text(const auth::public_key& key) {
  return auth::nkey_text(auth::key_role::account, key);
}

}  // namespace

token_store::token_store(const config::resolver_options& options, const account_trust& trust)
    : options_(options), trust_(trust) {
  if (options.has_directory()) directory_.emplace(options.directory);
}

token_store::entry token_store::entry_of(const jwt::account_claims& claims,
                                         std::string_view token) {
  std::size_t revocations = claims.logins->revocations.size();
  for (const jwt::export_claim& each : claims.exports) revocations += each.revocations.size();
  return {.digest = sha256(token),
          .issued_at = claims.issued_at,
          .expires = claims.expires,
          .revocations = static_cast<std::uint32_t>(revocations)};
}

std::string token_store::open(const events& callbacks) {
  if (!directory_) return "";
  const token_directory& files = *directory_;
  if (std::string error = directory_->open(); !error.empty()) return error;
  std::string error = files.list([&](std::string_view key) {
    const token_directory::file found = files.read(key);
    if (!found.error.empty())
      return callbacks.on_warning("Ignoring an account JWT: " + found.error);
    const std::string_view token = found.token;
    const auto claims = trust_.verify(token, key);
    if (!claims)
      return callbacks.on_warning("Ignoring " + files.path_of(key) + ": " + claims.error());
    const key_bytes bytes = account_key_of(key).value_or(key_bytes{});
    entries_.emplace(bytes, entry_of(*claims, token));
    ++stored_;
    note_stored(bytes, found.modified);
    callbacks.on_token(*claims);
  });
  drop_beyond_limit(0);
  return error;
}

const token_store::entry* token_store::find(std::string_view key) const {
  const auto bytes = account_key_of(key);
  const auto found = bytes ? entries_.find(*bytes) : entries_.end();
  return found == entries_.end() ? nullptr : &found->second;
}

std::optional<token_store::entry> token_store::deleted_on_disk(std::string_view key) const {
  const auto token = directory_ ? directory_->read_deleted(key) : std::nullopt;
  if (!token) return std::nullopt;
  const auto claims = trust_.verify(*token, key);
  if (!claims) return std::nullopt;
  // This server may have missed that the token was pushed again, so a peer may bring it back.
  entry deleted_entry = entry_of(*claims, *token);
  deleted_entry.is = state::dropped;
  return deleted_entry;
}

std::string token_store::refusal_of(const entry& known, const entry& offered, token_origin origin) {
  if (origin == token_origin::reloaded && known.is_configured) return "";
  const bool is_same = offered.digest == known.digest;
  if (const auto oldest = std::max(known.issued_at, known.replay_limit);
      offered.issued_at < oldest && !is_same)
    return "the token is older than the stored one: issued at " +
           std::to_string(offered.issued_at) + ", not " + std::to_string(oldest) + " or later";
  const bool was_replaced =
      std::equal(known.replaced.begin(), known.replaced.end(), offered.digest.begin());
  // A peer that has not reloaded yet still has the newer token that a reload has withdrawn here.
  if (offered.issued_at > known.issued_at && was_replaced && origin == token_origin::peer)
    return "a reload of resolver_preload has replaced this token";
  if (offered.issued_at > known.issued_at || origin == token_origin::pushed) return "";
  if (known.is == state::deleted)
    return origin == token_origin::peer ? "the account was deleted" : "";
  if (is_same) return "";
  // Issue times have whole seconds, so the order of these two is unknown. A token never returns
  // after it was replaced. Otherwise all servers choose alike, and no revocation is lost.
  const bool wins = offered.revocations != known.revocations
                        ? offered.revocations > known.revocations
                        : origin == token_origin::edited || origin == token_origin::reloaded ||
                              (origin == token_origin::peer && offered.digest > known.digest);
  return wins && !was_replaced ? "" : "another token of the same second is stored";
}

token_store::outcome token_store::put(const jwt::account_claims& claims,
                                      std::shared_ptr<const std::string> text, token_origin origin,
                                      duration now) {
  const std::string& key = claims.subject;
  const auto bytes = account_key_of(key);
  if (!bytes) return {.error = "not a valid account public key"};
  entry offered = entry_of(claims, *text);
  const entry* const indexed = find(key);
  const std::optional<entry> known = indexed != nullptr ? *indexed : deleted_on_disk(key);
  const bool was_stored = known && known->is == state::stored;
  const bool is_same = indexed != nullptr && indexed->digest == offered.digest;
  offered.is_configured = origin == token_origin::preload || origin == token_origin::reloaded ||
                          (is_same && indexed->is_configured);
  if (known) {
    if (std::string why = refusal_of(*known, offered, origin); !why.empty())
      return {.error = std::move(why)};
    offered.is_in_use = known->is_in_use;
    offered.replaced = known->replaced;
    offered.replay_limit = known->replay_limit;
    if (!known->is_configured && known->digest != offered.digest)
      offered.replay_limit = std::max(known->replay_limit, known->issued_at);
    if (known->digest != offered.digest)
      std::copy_n(known->digest.begin(), offered.replaced.size(), offered.replaced.begin());
  }
  if (!was_stored && !is_cache() && options_.limit != 0 && stored_ >= options_.limit)
    return {.error = "jwt store is full"};
  if (!directory_) {
    texts_[*bytes] = std::move(text);
  } else if (!is_same || read(key).token != *text) {
    // After a power failure, a peer's token comes from the peer again.
    if (std::string why = directory_->write(key, *text, origin == token_origin::pushed);
        !why.empty())
      return {.error = std::move(why)};
  }
  const bool is_new = !is_same || indexed->is == state::deleted;
  entries_[*bytes] = offered;
  if (!was_stored) {
    ++stored_;
    drop_beyond_limit(1);  // first, so that the new file stays even if the clock was set back
  }
  note_stored(*bytes, now);
  return {.is_new = is_new};
}

token_directory::file token_store::read(std::string_view key) const {
  const entry* const found = find(key);
  if (found == nullptr || found->is != state::stored) return {};
  if (!directory_) return {*texts_.at(account_key_of(key).value_or(key_bytes{}))};
  token_directory::file stored = directory_->read(key);
  if (stored.error.empty() && sha256(stored.token) != found->digest)
    return {.token = "", .error = directory_->path_of(key) + " was changed by another program"};
  return stored;
}

bool token_store::has(std::string_view key, std::string_view token) const {
  const entry* const found = find(key);
  return found != nullptr && found->is == state::stored && found->digest == sha256(token);
}

bool token_store::knows(std::string_view key) const {
  return find(key) != nullptr;
}

void token_store::keep(std::string_view key, duration now) {
  const key_bytes bytes = account_key_of(key).value_or(key_bytes{});
  if (const auto found = entries_.find(bytes); found != entries_.end())
    found->second.is_in_use = true;
  if (const auto found = cached_.find(bytes); found != cached_.end()) found->second.used = now;
}

std::string token_store::remove(std::string_view key) {
  const auto bytes = account_key_of(key);
  if (!bytes) return "not a valid account public key";
  const bool keeps_copy = !is_cache() && !options_.deletes_files;
  if (directory_)
    if (std::string why = directory_->remove(key, keeps_copy); !why.empty()) return why;
  const auto found = entries_.find(*bytes);
  if (found == entries_.end()) return "";
  if (std::exchange(found->second.is, state::deleted) == state::stored) --stored_;
  texts_.erase(*bytes);
  cached_.erase(*bytes);
  evicted_.erase(*bytes);
  return "";
}

void token_store::note_stored(const key_bytes& key, duration when) {
  if (!is_cache()) return;
  cached_[key] = {when, when};
  evicted_.erase(key);
  if (options_.ttl != duration::zero()) next_stale_ = std::min(next_stale_, when + options_.ttl);
}

void token_store::drop(key_bytes key) {
  // A file that cannot be removed is dropped again after the next start.
  if (directory_) static_cast<void>(directory_->remove(account_key_text(key), false));
  cached_.erase(key);
  --stored_;
  entry& dropped = entries_[key];
  dropped.is = state::dropped;
  if (!dropped.is_in_use) entries_.erase(key);
}

void token_store::drop_beyond_limit(std::size_t room) {
  while (cached_.size() + room > (options_.limit == 0 ? default_cache_limit : options_.limit)) {
    const auto [key, times] =
        *std::ranges::min_element(cached_, {}, [](const auto& one) { return one.second.used; });
    if (entries_[key].is_in_use && options_.ttl != duration::zero())
      evicted_[key] = times.stored + options_.ttl;
    drop(key);
  }
}

std::vector<std::string> token_store::drop_stale(duration now) {
  std::vector<std::string> in_use;
  if (now < next_stale_) return in_use;
  next_stale_ = duration::max();
  for (auto next = cached_.begin(); next != cached_.end();) {
    const auto [key, times] = *next++;
    if (now < times.stored + options_.ttl) {
      next_stale_ = std::min(next_stale_, times.stored + options_.ttl);
      continue;
    }
    if (entries_[key].is_in_use) in_use.push_back(account_key_text(key));
    drop(key);
  }
  for (auto next = evicted_.begin(); next != evicted_.end();) {
    const auto [key, stale_at] = *next++;
    if (now < stale_at) {
      next_stale_ = std::min(next_stale_, stale_at);
      continue;
    }
    in_use.push_back(account_key_text(key));
    evicted_.erase(key);
  }
  return in_use;
}

std::string token_store::key_after(std::string_view key, auth::unix_seconds now) const {
  const auto bytes = account_key_of(key);
  const auto found =
      std::find_if(bytes ? entries_.upper_bound(*bytes) : entries_.begin(), entries_.end(),
                   [now](const auto& one) { return one.second.is_current(now); });
  return found == entries_.end() ? "" : account_key_text(found->first);
}

token_digest token_store::digest(auth::unix_seconds now) const noexcept {
  token_digest sum{};
  for (const auto& [key, each] : entries_)
    if (each.is_current(now))
      for (std::size_t i = 0; i < sum.size(); ++i) sum[i] ^= each.digest[i];
  return sum;
}

}  // namespace wirebird::agent
