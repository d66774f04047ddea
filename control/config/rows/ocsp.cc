// The options `ocsp`, `ocsp_cache` and `ocsp_peer`.
#include "control/config/rows/ocsp.hh"

#include "control/config/engine/fields.hh"
#include "control/config/rows/types.hh"

#include <algorithm>
#include <array>
#include <chrono>

namespace wirebird::config {

namespace {

/// In the order of ocsp_mode.
constexpr std::array<std::string_view, 4> ocsp_mode_names{"auto", "must", "always", "never"};

/// returns: the fields of a block, or none for a boolean, which is stored in `is_on`.
std::span<const entry> ocsp_fields(reading& to, const entry& one, bool& is_on) {
  if (const map* const fields = one.content.as<map>()) return *fields;
  if (one.content.as<bool>() != nullptr || is_nothing(one.content))
    is_on = !is_nothing(one.content);
  else
    to.error(one.content.where, one.key + " must be a boolean or a block");
  return {};
}

/// As in nats-server, a negative time leaves the default.
void read_ocsp_time(reading& to, const entry& one, duration& into) {
  using seconds = std::chrono::duration<double>;
  seconds length(-1);
  if (const auto* whole = one.content.as<std::int64_t>())
    length = seconds(static_cast<double>(*whole));
  else if (const auto* number = one.content.as<double>())
    length = seconds(*number);
  else if (const auto written = to.length(one))
    length = *written;
  if (length >= seconds::zero())
    into = std::chrono::round<duration>(std::min<seconds>(length, std::chrono::days(365)));
}

void read_ocsp_mode(reading& to, const entry& one) {
  const auto name = to.text(one.content);
  if (!name) return;
  for (std::size_t i = 0; i < ocsp_mode_names.size(); ++i) {
    if (!is_named(ocsp_mode_names[i], *name)) continue;
    to.into.ocsp.mode = static_cast<ocsp_mode>(i);
    return;
  }
  to.error(one.content.where,
           "unsupported ocsp mode " + quoted(*name) + ": use auto, must, always or never");
}

void read_ocsp_urls(reading& to, const entry& one) {
  const array* const list = one.content.as<array>();
  for (const value& each : list != nullptr ? *list : array{one.content}) {
    const auto url = to.text(each);
    if (!url || url->empty()) continue;
    if (!is_named("http:// https://", url->substr(0, url->find("://") + 3)))
      to.error(each.where, "the URL of an OCSP responder must begin with http:// or https://");
    to.into.ocsp.urls.push_back(*url);
  }
}

void read_ocsp(reading& to, const entry& one) {
  const std::size_t first_error = to.errors.size();
  ocsp_options& into = to.into.ocsp;
  into.mode = ocsp_mode::automatic;
  bool is_on = true;
  for (const entry& each : ocsp_fields(to, one, is_on)) {
    if (is_named("mode", each.key))
      read_ocsp_mode(to, each);
    else if (is_named("url urls", each.key))
      read_ocsp_urls(to, each);
    else
      to.unknown(each);
  }
  if (to.ignore_errors_from(first_error, "ocsp is ignored") || !is_on) {
    into.mode = ocsp_mode::off;
    into.urls.clear();
  }
}

value stapling_value(ocsp_mode mode, const std::vector<std::string>& urls) {
  map fields;
  put(fields, "mode", std::string(ocsp_mode_names[static_cast<std::size_t>(mode)]));
  if (urls.size() == 1) put(fields, "url", urls.front());
  if (urls.size() > 1) fields.push_back({"urls", *as_value(urls)});
  return {std::move(fields), {}, false};
}

std::optional<value> current_ocsp(const options& of) {
  if (!of.ocsp.mode) return std::nullopt;
  return stapling_value(*of.ocsp.mode, of.ocsp.urls);
}

bool asks_for_staples(const options& of) {
  return of.ocsp.mode.value_or(ocsp_mode::off) != ocsp_mode::off;
}

void judge_ocsp(reload_plan& plan, const options& now, const options& next) {
  if (now.ocsp.mode != next.ocsp.mode || now.ocsp.urls != next.ocsp.urls)
    plan.add_change("Reloaded: OCSP");
  const bool checks_links = asks_for_staples(now) && (now.cluster.tls || now.gateways.tls);
  if (checks_links && !next.ocsp.mode && plan.refusal.empty())
    plan.refusal =
        "revoked servers could connect, because ocsp is missing: is an included file empty? If "
        "you mean that, say ocsp: false";
}

void read_ocsp_cache_type(reading& to, const entry& one, bool& is_on) {
  const std::string type = to.text(one.content).value_or("local");
  is_on = is_named("local", type);
  if (!is_on && !is_named("none", type))
    to.error(one.content.where, "unknown ocsp_cache type " + quoted(type) + ": use local or none");
}

void read_ocsp_cache(reading& to, const entry& one) {
  const std::size_t first_error = to.errors.size();
  ocsp_cache_options made;
  for (const entry& each : ocsp_fields(to, one, made.is_on)) {
    if (is_named("type", each.key))
      read_ocsp_cache_type(to, each, made.is_on);
    else if (is_named("local_store", each.key))
      read_text(to, each, made.directory);
    else if (is_named("preserve_revoked", each.key))
      read_boolean(to, each, made.preserves_revoked);
    else if (is_named("save_interval", each.key))
      read_ocsp_time(to, each, made.save_interval);
    else
      to.unknown(each);
  }
  if (made.directory.empty()) made.directory = ocsp_cache_options().directory;
  made.save_interval = std::max<duration>(made.save_interval, std::chrono::seconds(1));
  if (!to.ignore_errors_from(first_error, "ocsp_cache is ignored")) to.into.ocsp.cache = made;
}

std::optional<value> current_ocsp_cache(const options& of) {
  if (!of.ocsp.cache) return std::nullopt;
  map fields;
  put(fields, "type", std::string(of.ocsp.cache->is_on ? "local" : "none"));
  put(fields, "local_store", of.ocsp.cache->directory);
  put(fields, "preserve_revoked", of.ocsp.cache->preserves_revoked);
  fields.push_back({"save_interval", *as_value(of.ocsp.cache->save_interval)});
  return value{std::move(fields), {}, false};
}

constexpr std::array ocsp_table{
    option{"ocsp",
           "",
           "",
           {"boolean or block: see OCSP Stapling", flag_kind::text, read_ocsp, current_ocsp},
           judged_by(judge_ocsp, "changes"),
           "Staple the status of our certificates, and check that of routes and gateways"},
    option{
        "ocsp_cache",
        "",
        "",
        {"boolean or block: see OCSP Cache", flag_kind::text, read_ocsp_cache, current_ocsp_cache},
        applied_as("Reloaded OCSP peer cache"),
        "Keep the responses about peers' certificates (default: true)"},
};

}  // namespace

std::span<const option> ocsp_rows() noexcept {
  return ocsp_table;
}

ocsp_peer_options read_ocsp_peer(reading& to, const entry& one) {
  ocsp_peer_options made;
  // An empty variable must not turn the check off.
  if (one.content.as<bool>() == nullptr && one.content.as<map>() == nullptr) {
    to.error(one.content.where, one.key + " must be a boolean or a block");
    return made;
  }
  bool mentions_verify = one.content.as<bool>() != nullptr;
  for (const entry& each : ocsp_fields(to, one, made.verifies)) {
    const auto is = [&each](std::string_view name) { return is_named(name, each.key); };
    mentions_verify = mentions_verify || is("verify");
    if (is("verify"))
      read_boolean(to, each, made.verifies);
    else if (is("warn_only"))
      read_boolean(to, each, made.only_warns);
    else if (is("unknown_is_good"))
      read_boolean(to, each, made.unknown_is_good);
    else if (is("allow_when_ca_unreachable"))
      read_boolean(to, each, made.allows_unreachable);
    else if (is("ca_timeout"))
      read_ocsp_time(to, each, made.timeout);
    else if (is("allowed_clockskew"))
      read_ocsp_time(to, each, made.clock_skew);
    else if (is("cache_ttl_when_next_update_unset"))
      read_ocsp_time(to, each, made.default_lifetime);
    else
      to.unknown(each);
  }
  if (!mentions_verify) to.without_effect(one, "the block lacks verify: true");
  if (made.timeout == duration::zero()) made.timeout = ocsp_peer_options().timeout;
  return made;
}

value ocsp_peer_value(const ocsp_peer_options& of) {
  map fields;
  put(fields, "verify", of.verifies);
  put(fields, "warn_only", of.only_warns);
  put(fields, "unknown_is_good", of.unknown_is_good);
  put(fields, "allow_when_ca_unreachable", of.allows_unreachable);
  fields.push_back({"ca_timeout", *as_value(of.timeout)});
  fields.push_back({"allowed_clockskew", *as_value(of.clock_skew)});
  fields.push_back({"cache_ttl_when_next_update_unset", *as_value(of.default_lifetime)});
  return {std::move(fields), {}, false};
}

void settle_ocsp(reading& to) {
  options& run = to.into;
  if (run.jetstream.is_on) run.ocsp.store_dir = run.jetstream.store_dir;
  // nats-server applies the `ocsp_peer` of clients to MQTT clients too.
  if (auto& own = run.mqtt.tls; own && own->rules.verifies_clients && !own->ocsp_peer && run.tls)
    own->ocsp_peer = run.tls->ocsp_peer;
  if (run.mqtt.tls && !run.mqtt.tls->rules.verifies_clients) run.mqtt.tls->ocsp_peer.reset();
  for (const std::optional<tls_block>* const each : {&run.tls, &run.websocket.tls, &run.leaf.tls})
    if (*each && (*each)->checks_revocation() && !(*each)->rules.verifies_clients)
      to.error((*each)->place +
               "OCSP peer verification for client connections requires TLS verify (mTLS) to be "
               "enabled");
}

}  // namespace wirebird::config
