// The options `ocsp`, `ocsp_cache` and `ocsp_peer`.
#include "control/config/rows/ocsp.hh"

#include "control/config/rows/types.hh"
#include "protocol/url.hh"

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
  if (const auto number = seconds_in(one.content))
    length = *number;
  else if (const auto written = to.length(one))
    length = *written;
  if (length >= seconds::zero())
    into = std::chrono::round<duration>(std::min<seconds>(length, std::chrono::days(365)));
}

template <auto Member>
constexpr read_by<read_ocsp_time, Member> as_ocsp_time("seconds or duration");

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
  for (const value& each : elements_of(one.content)) {
    const auto url = to.text(each);
    if (!url || url->empty()) continue;
    if (!is_named("http https", protocol::split_url(*url).scheme.value_or("none")))
      to.error(each.where, "the URL of an OCSP responder must begin with http:// or https://");
    to.into.ocsp.urls.push_back(*url);
  }
}

value ocsp_mode_value(ocsp_mode mode) {
  return {std::string(ocsp_mode_names[static_cast<std::size_t>(mode)])};
}

std::optional<value> one_responder(const ocsp_options& of) {
  return of.urls.size() == 1 ? as_value(of.urls.front()) : std::nullopt;
}

std::optional<value> several_responders(const ocsp_options& of) {
  return of.urls.size() > 1 ? as_value(of.urls) : std::nullopt;
}

constexpr auto stapling_rows = rows_for<ocsp_options>({
    {"mode",
     custom<read_ocsp_mode, ocsp_mode_value, &ocsp_options::mode>("auto, must, always or never"),
     "Which certificates get a staple, and whether a revocation ends the server",
     defaults_to("auto")},
    {"url", custom<read_ocsp_urls, one_responder>("URL"),
     "Responder to ask (default: those that the certificate names)"},
    {"urls", custom<read_ocsp_urls, several_responders>("list of URLs"), "Several responders"},
});
constexpr block_of<ocsp_options> stapling_fields("OCSP Stapling", stapling_rows);

void read_ocsp(reading& to, const entry& one) {
  const std::size_t first_error = to.errors.size();
  ocsp_options& into = to.into.ocsp;
  into.mode = ocsp_mode::automatic;
  bool is_on = true;
  stapling_fields.read(to, ocsp_fields(to, one, is_on), into);
  if (to.ignore_errors_from(first_error, "ocsp is ignored") || !is_on) {
    into.mode = ocsp_mode::off;
    into.urls.clear();
  }
}

bool asks_for_staples(const options& of) {
  return of.ocsp.mode.value_or(ocsp_mode::off) != ocsp_mode::off;
}

void check_ocsp_change(reload_plan& plan, const options& now, const options& next) {
  if (now.ocsp.mode != next.ocsp.mode || now.ocsp.urls != next.ocsp.urls)
    plan.add_change("Reloaded: OCSP");
  const bool checks_links = asks_for_staples(now) && (now.cluster.tls || now.gateways.tls);
  if (checks_links && !next.ocsp.mode)
    plan.refuse(
        "revoked servers could connect, because ocsp is missing: is an included file empty? If "
        "you mean that, say ocsp: false");
}

void read_ocsp_cache_type(reading& to, const entry& one, bool& is_on) {
  const std::string type = to.text(one.content).value_or("local");
  is_on = is_named("local", type);
  if (!is_on && !is_named("none", type))
    to.error(one.content.where, "unknown ocsp_cache type " + quoted(type) + ": use local or none");
}

value ocsp_cache_type(bool is_on) {
  return {std::string(is_on ? "local" : "none")};
}

constexpr auto ocsp_cache_rows = rows_for<ocsp_cache_options>({
    {"type",
     custom<read_ocsp_cache_type, ocsp_cache_type, &ocsp_cache_options::is_on>("local or none"),
     "With none, each handshake asks the responder"},
    {"local_store", named("path", as_text<&ocsp_cache_options::directory>),
     "Directory of the cache file"},
    {"preserve_revoked", as_boolean<&ocsp_cache_options::preserves_revoked>,
     "Keep revocations that have expired"},
    {"save_interval", as_ocsp_time<&ocsp_cache_options::save_interval>,
     "Time between saves; at least 1s"},
});
constexpr block_of<ocsp_cache_options> ocsp_cache_fields("OCSP Cache", ocsp_cache_rows);

void read_ocsp_cache(reading& to, const entry& one) {
  const std::size_t first_error = to.errors.size();
  ocsp_cache_options cache;
  ocsp_cache_fields.read(to, ocsp_fields(to, one, cache.is_on), cache);
  if (cache.directory.empty()) cache.directory = ocsp_cache_options().directory;
  cache.save_interval = std::max<duration>(cache.save_interval, std::chrono::seconds(1));
  if (!to.ignore_errors_from(first_error, "ocsp_cache is ignored")) to.into.ocsp.cache = cache;
}

constexpr auto ocsp_rows = rows_for<options, &options::ocsp>({
    {"ocsp", custom<read_ocsp, &stapling_fields, &options::ocsp>("boolean or block"),
     "Staple the status of our certificates, and check that of routes and gateways",
     judged_by(check_ocsp_change, "changes"), omit_default},
    {"ocsp_cache",
     custom<read_ocsp_cache, &ocsp_cache_fields, &ocsp_options::cache>("boolean or block"),
     "Keep the responses about peers' certificates (default: true)",
     applied_as("Reloaded OCSP peer cache")},
});

constexpr auto ocsp_peer_rows = rows_for<ocsp_peer_options>({
    {"verify", as_boolean<&ocsp_peer_options::verifies>, "Check the certificates of peers"},
    {"warn_only", as_boolean<&ocsp_peer_options::only_warns>,
     "Log a failed check and admit the peer"},
    {"unknown_is_good", as_boolean<&ocsp_peer_options::unknown_is_good>,
     "Accept the status unknown"},
    {"allow_when_ca_unreachable", as_boolean<&ocsp_peer_options::allows_unreachable>,
     "Admit the peer if no responder answers and no revocation is cached"},
    {"ca_timeout", as_ocsp_time<&ocsp_peer_options::timeout>, "Time that each responder has"},
    {"allowed_clockskew", as_ocsp_time<&ocsp_peer_options::clock_skew>,
     "Tolerance for the times in a response"},
    {"cache_ttl_when_next_update_unset", as_ocsp_time<&ocsp_peer_options::default_lifetime>,
     "Lifetime of a response that names none"},
});

}  // namespace

constexpr block_of<ocsp_peer_options> ocsp_peer_fields("OCSP Peer", ocsp_peer_rows);

constexpr option_table ocsp_table{"OCSP Options", "", ocsp_rows};

ocsp_peer_options read_ocsp_peer(reading& to, const entry& one) {
  ocsp_peer_options peer_options;
  // An empty variable must not turn the check off.
  if (one.content.as<bool>() == nullptr && one.content.as<map>() == nullptr) {
    to.error(one.content.where, one.key + " must be a boolean or a block");
    return peer_options;
  }
  ocsp_peer_fields.read(to, ocsp_fields(to, one, peer_options.verifies), peer_options);
  if (one.content.as<map>() != nullptr && find_field(one.content, "verify") == nullptr)
    to.without_effect(one, "the block lacks verify: true");
  if (peer_options.timeout == duration::zero()) peer_options.timeout = ocsp_peer_options().timeout;
  return peer_options;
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
