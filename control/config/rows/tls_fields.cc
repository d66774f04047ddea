// The fields of a block `tls`, wherever it stands.
#include "control/config/duration.hh"
#include "control/config/letters.hh"
#include "control/config/rows/ocsp.hh"
#include "control/config/rows/tls.hh"
#include "control/config/rows/types.hh"
#include "dataplane/tls/names.hh"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <string_view>
#include <utility>
#include <vector>

namespace wirebird::config {

struct tls_draft {
  tls_block made;
  tls_use use{};
  tls_block::key_pair single{};
  bool prints_single = false;
  bool is_insecure = false;
  bool allows_weak_suites = false;
  std::string weak_suites{};
};

namespace {

using key_pair = tls_block::key_pair;

/// Longer times act as this one, so that no deadline overflows.
constexpr duration wait_max = std::chrono::hours(24 * 365);

/// The errors are those of nats-server.
void tls_error(reading& to, const value& of, const std::string& reason) {
  to.error(of.where, "error parsing tls config, " + reason);
}

void check_whole(reading& to, const value& block, const tls_draft& draft) {
  const bool has_cert = !draft.single.cert_file.empty();
  const bool has_key = !draft.single.key_file.empty();
  const bool has_list = !draft.made.certificates.empty();
  const bool may_lack_one = draft.use == tls_use::client || draft.use == tls_use::remote_gateway;
  if (has_cert && has_list)
    tls_error(to, block, "cannot combine 'cert_file' option with 'certs' option");
  else if (has_cert && !has_key)
    to.error(block.where, "missing 'key_file' in TLS configuration");
  else if (!has_cert && (has_key || !(has_list || may_lack_one)))
    to.error(block.where, "missing 'cert_file' in TLS configuration");
  if (!draft.allows_weak_suites && !draft.weak_suites.empty())
    to.refuse(
        block.where,  // the first part is nats-server's
        "insecure cipher suites configured without 'allow_insecure_cipher_suites' option "
        "set: " +
            draft.weak_suites + ".",
        {{"Delete them from cipher_suites. If a peer has no other, write into that block tls:",
          "allow_insecure_cipher_suites: true"}});
}

void read_path(reading& to, const entry& one, std::string& into) {
  const auto* path = one.content.as<std::string>();
  if (path == nullptr)
    return tls_error(to, one.content, "expected '" + one.key + "' to be filename");
  into = *path;
}

/// returns: the elements; none after a complaint.
array tls_list(reading& to, const entry& one) {
  const auto* list = one.content.as<array>();
  if (list == nullptr)
    to.wrong_type(one.content, {array()});
  else if (list->empty())
    tls_error(to, one.content, "'" + one.key + "' cannot be empty");
  return list == nullptr ? array() : *list;
}

constexpr auto key_pair_rows = rows_for<key_pair>({
    {"cert_file", read_by<read_path, &key_pair::cert_file>("path"), "Certificate and issuers"},
    {"key_file", read_by<read_path, &key_pair::key_file>("path"), "Its private key"},
});
constexpr block_of<key_pair> key_pair_fields("Certificate", key_pair_rows);

void read_pairs(reading& to, const entry& one, std::vector<key_pair>& pairs) {
  for (const value& each : tls_list(to, one)) {
    const map* const fields = to.fields(each);
    if (fields == nullptr) continue;
    tls_block::key_pair& pair = pairs.emplace_back();
    for (const entry& file : *fields)
      if (!key_pair_fields.read_field(to, file, pair))
        return to.unknown(file, spelling_hint(key_pair_fields.rows, file.key));
    if (pair.cert_file.empty() || pair.key_file.empty())
      tls_error(to, each, "each of '" + one.key + "' needs 'cert_file' and 'key_file'");
  }
}

void read_switch(reading& to, const entry& one, bool& into) {
  const auto* truth = one.content.as<bool>();
  if (truth == nullptr)
    return tls_error(to, one.content, "expected '" + one.key + "' to be a boolean");
  into = *truth;
}

void read_known_urls(reading& to, const entry& one, tls_draft& draft) {
  read_switch(to, one, draft.made.checks_known_urls);
  if (draft.made.checks_known_urls && draft.use != tls_use::cluster)
    to.error(one.content.where, one.key + " not supported in this context");
}

bool needs_consent(const std::string& suite) {
  const tls::suite_kind kind = tls::find_suite(suite)->kind;
  return kind == tls::suite_kind::weak || kind == tls::suite_kind::broken;
}

void read_suites(reading& to, const entry& one, tls_draft& draft) {
  for (const value& each : tls_list(to, one)) {
    const auto name = to.text(each);
    if (!name) return;
    const tls::suite* const known = tls::find_suite(*name);
    if (known == nullptr) return to.error(each.where, "unrecognized cipher " + *name);
    if (known->kind == tls::suite_kind::broken)
      to.note("cipher " + *name + " is broken, and not offered");
    if (needs_consent(*name)) draft.weak_suites += (draft.weak_suites.empty() ? "" : ", ") + *name;
    draft.made.rules.suites.push_back(*name);
  }
}

void read_curves(reading& to, const entry& one, std::vector<std::string>& curves) {
  std::string hybrid;  // post-quantum key exchange, which OpenSSL 3.0 lacks
  for (const value& each : tls_list(to, one)) {
    const auto name = to.text(each);
    if (!name) return;
    if (is_named("x25519mlkem768 secp256r1mlkem768 secp384r1mlkem1024", *name)) {
      to.note("curve " + *name + " is not supported, and not offered");
      hybrid = *name;
    } else if (tls::find_curve(*name) == nullptr) {
      return to.error(each.where, "unrecognized curve preference " + *name);
    } else {
      curves.push_back(*name);
    }
  }
  if (!hybrid.empty() && curves.empty())
    to.error(one.content.where, "curve " + hybrid + " is not supported: add another one");
}

void read_version(reading& to, const entry& one, bool& needs_1_3) {
  const std::string version = printed(one.content);
  const bool is_text = one.content.as<std::string>() != nullptr;
  needs_1_3 = version == "1.3";
  if (is_text && (version == "1.2" || version == "1.3")) return;
  const bool is_old = version == "1.0" || version == "1.1";
  const std::string fault = !is_text ? "'min_version' wrong type: "
                            : is_old ? "unsupported TLS version: TLS "
                                     : "unknown version: ";
  to.error(one.content.where, "error parsing tls config: " + fault + version);
}

void read_time_limit(reading& to, const entry& one, duration& timeout) {
  using seconds = std::chrono::duration<double>;
  seconds length{};
  if (const auto number = seconds_in(one.content)) {
    length = *number;
  } else if (const auto* text = one.content.as<std::string>()) {
    const auto parsed = parse_duration(*text);
    if (!parsed) return tls_error(to, one.content, "'timeout' " + parsed.error());
    length = *parsed;
  } else {
    return tls_error(to, one.content, "'timeout' wrong type");
  }
  if (length < seconds::zero()) return tls_error(to, one.content, "'timeout' needs to be positive");
  if (length > seconds::zero())
    timeout = std::chrono::round<duration>(std::min<seconds>(length, wait_max));
}

void read_pins(reading& to, const entry& one, std::vector<std::string>& pins) {
  constexpr std::size_t digits = 64;
  const std::string what = "hex-encoded sha256 of DER encoded SubjectPublicKeyInfo";
  const auto* list = one.content.as<array>();
  if (list == nullptr)
    return tls_error(to, one.content, "expected 'pinned_certs' to be a list of " + what);
  for (const value& each : *list) {
    auto pin = to.text(each);
    if (!pin) return;
    std::ranges::transform(*pin, pin->begin(), lower);
    if (pin->size() != digits || pin->find_first_not_of("0123456789abcdef") != std::string::npos)
      return tls_error(to, each, "'pinned_certs' key " + *pin + " does not look like " + what);
    pins.push_back(*pin);
  }
  std::ranges::sort(pins);
}

void read_handshake_rate(reading& to, const entry& one, std::uint32_t& limit) {
  if (one.content.as<std::int64_t>() == nullptr)
    return tls_error(to, one.content, "'connection_rate_limit' wrong type");
  read_bound(to, one, limit);
}

void read_first(reading& to, const entry& one, duration& delay) {
  const std::string name = "field " + quoted(one.key);
  if (one.content.as<bool>() == nullptr && one.content.as<std::string>() == nullptr)
    return to.error(one.content.where, name + " should be a boolean or a string, got " +
                                           std::string(type_name(one.content)));
  const std::string word = printed(one.content);
  if (is_named("true on", word))
    delay = duration::max();
  else if (is_named("false off", word))
    delay = duration::zero();
  else if (is_named("auto auto_fallback", word))
    delay = std::chrono::milliseconds(50);
  else if (const auto parsed = parse_duration(word))
    delay = *parsed > duration::zero() ? std::min(*parsed, wait_max) : duration::max();
  else
    to.error(one.content.where, name + "'s value " + quoted(word) + " is invalid");
}

template <auto File>
void read_single_file(reading& to, const entry& one, tls_draft& into) {
  read_path(to, one, into.single.*File);
}

template <auto File>
std::optional<value> single_file_value(const tls_draft& of) {
  return of.prints_single ? as_value(of.single.*File) : std::nullopt;
}

template <auto File>
constexpr custom<read_single_file<File>, single_file_value<File>> as_single_file("path");

value known_urls_value(const tls_draft& of) {
  return {of.made.checks_known_urls};
}

value min_version_value(bool needs_1_3) {
  return {std::string(needs_1_3 ? "1.3" : "1.2")};
}

std::optional<value> suites_value(const tls_draft& of) {
  return as_value(of.made.rules.suites);
}

std::optional<value> first_value(duration delay) {
  const bool is_boolean = delay == duration::zero() || delay == duration::max();
  return is_boolean ? as_value(delay != duration::zero()) : as_value(delay);
}

constexpr auto tls_block_rows = rows_for<tls_draft, &tls_draft::made>({
    {"cert_file", as_single_file<&key_pair::cert_file>,
     "PEM file with the server's certificate, then its issuers; optional for clients with "
     "allow_non_tls"},
    {"key_file", as_single_file<&key_pair::key_file>,
     "PEM file with its private key, without a passphrase"},
    {"certs certificates",
     custom<read_pairs, &key_pair_fields, &tls_block::certificates>("list of blocks"),
     "Several certificates; the name that a client asks for (SNI) chooses one", omit_default},
    {"ca_file", read_by<read_path, &tls_block::ca_file>("path"),
     "PEM file with the authorities of peers (default: those of the system); required where any "
     "valid certificate is admitted",
     omit_default},
    {"verify", read_by<read_switch, &tls_block::rules, &tls::settings::verifies_clients>("boolean"),
     "Clients need a certificate; routes and gateways always do"},
    {"verify_and_map", read_by<read_switch, &tls_block::maps_users>("boolean"),
     "Clients need a certificate, and it names the user"},
    {"verify_cert_and_check_known_urls", custom<read_known_urls, known_urls_value>("boolean"),
     "Routes and gateways only: a peer's certificate has to name a configured host", omit_default},
    {"insecure", read_by<read_switch, &tls_draft::is_insecure>("boolean"),
     "Links to other servers only: do not verify servers that this one dials", omit_default},
    {"timeout",
     read_by<read_time_limit, &tls_block::rules, &tls::settings::timeout>("seconds or duration"),
     "Time that a handshake waits for the peer"},
    {"min_version",
     custom<read_version, min_version_value, &tls_block::rules, &tls::settings::needs_1_3>(
         R"("1.2" or "1.3")"),
     "Oldest version of TLS"},
    {"cipher_suites", custom<read_suites, suites_value>("list; see --help_tls"),
     "Cipher suites for TLS 1.2 (default: ECDHE with GCM or ChaCha20)", omit_default},
    {"allow_insecure_cipher_suites",
     read_by<read_switch, &tls_draft::allows_weak_suites>("boolean"),
     "Accept weak suites in cipher_suites", omit_default},
    {"curve_preferences",
     read_by<read_curves, &tls_block::rules, &tls::settings::curves>("list; see --help_tls"),
     "Curves for the key exchange (default: all); those with ML-KEM are left out", omit_default},
    {"pinned_certs",
     read_by<read_pins, &tls_block::rules, &tls::settings::pins>("list of SHA-256 digests in hex"),
     "Public keys that peers may have (default: any)", omit_default},
    {"ocsp_peer",
     custom<read_ocsp_peer, &ocsp_peer_fields, &tls_block::ocsp_peer>("boolean or block"),
     "Refuse peers whose certificates are revoked"},
    {"connection_rate_limit",
     read_by<read_handshake_rate, &tls_block::rules, &tls::settings::rate_limit>(
         "number; 0: no limit"),
     "Handshakes per second"},
    {"handshake_first first immediate",
     custom<read_first, first_value, &tls_block::rules, &tls::settings::greeting_delay>(
         "boolean, auto or duration"),
     "Clients and leaf nodes only: handshake before INFO, always or if the client begins within "
     "that time (auto: 50ms)"},
    {"cert_store cert_match cert_match_by cert_match_skip_invalid ca_certs_match",
     unprinted<refuse_guard>("not supported"), "The certificate store of Windows"},
});

}  // namespace

constexpr block_of<tls_draft> tls_fields("TLS", tls_block_rows);

std::optional<tls_block> read_tls_block(reading& to, const entry& one, tls_use use) {
  const map* const fields = to.fields(one.content);
  if (fields == nullptr) return std::nullopt;
  const std::size_t errors = to.errors.size();
  tls_draft draft{{}, use};
  for (const entry& each : *fields)
    if (!tls_fields.read_field(to, each, draft))
      tls_error(
          to, each.content,
          "unknown field [" + quoted(each.key) + "]" + spelling_hint(tls_fields.rows, each.key));
  if (to.errors.size() == errors) check_whole(to, one.content, draft);
  tls_block& made = draft.made;
  if (!draft.single.cert_file.empty()) made.certificates = {draft.single};
  made.place = placed(one.content.where, "");
  made.mentions_verify = find_field(one.content, "verify") != nullptr;
  made.mentions_pins = find_field(one.content, "pinned_certs") != nullptr;
  made.rules.verifies_servers = !draft.is_insecure;
  if (made.maps_users || use == tls_use::cluster) made.rules.verifies_clients = true;
  if (use != tls_use::client) made.rules.greeting_delay = duration::max();
  return std::move(made);
}

std::optional<value> tls_value(const std::optional<tls_block>& block) {
  if (!block) return std::nullopt;
  tls_draft draft{.made = *block, .is_insecure = !block->rules.verifies_servers};
  draft.allows_weak_suites = std::ranges::any_of(block->rules.suites, needs_consent);
  draft.prints_single = block->certificates.size() == 1;
  if (draft.prints_single) draft.single = std::exchange(draft.made.certificates, {}).front();
  return tls_fields.print(draft);
}

}  // namespace wirebird::config
