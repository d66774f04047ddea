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

namespace {

/// Reads one block. Its complaints are nats-server's.
class tls_reader {
 public:
  tls_reader(reading& to, tls_use use) : to_(to), use_(use) {}

  void read(const entry& one) {
    const auto is = [&one](std::string_view names) { return is_named(names, one.key); };
    if (is("cert_file")) return read_path(one, single_.cert_file);
    if (is("key_file")) return read_path(one, single_.key_file);
    if (is("ca_file")) return read_path(one, made_.ca_file);
    if (is("certs certificates")) return read_pairs(one);
    if (is("verify")) return read_verify(one);
    if (is("verify_and_map")) return read_switch(one, made_.maps_users);
    if (is("verify_cert_and_check_known_urls")) return read_known_urls(one);
    if (is("insecure")) return read_switch(one, is_insecure_);
    if (is("cipher_suites")) return read_suites(one);
    if (is("allow_insecure_cipher_suites")) return read_switch(one, allows_weak_suites_);
    if (is("curve_preferences")) return read_curves(one);
    if (is("min_version")) return read_version(one);
    if (is("timeout")) return read_time_limit(one);
    if (is("pinned_certs")) return read_pins(one);
    if (is("connection_rate_limit")) return read_rate(one);
    if (is("handshake_first first immediate")) return read_first(one);
    if (is("ocsp_peer")) return read_revocation(one);
    if (is("cert_store cert_match cert_match_by cert_match_skip_invalid ca_certs_match"))
      return refuse_guard(to_, one);
    complain(one.content, "unknown field [" + quoted(one.key) + "]");
  }

  /// `is_sound`: no field had a complaint.
  tls_block finish(const value& block, bool is_sound) {
    if (is_sound) check_whole(block);
    if (!single_.cert_file.empty()) made_.certificates = {single_};
    made_.place = placed(block.where, "");
    tls::settings& rules = made_.rules;
    rules.verifies_servers = !is_insecure_;
    if (made_.maps_users || use_ == tls_use::cluster) rules.verifies_clients = true;
    if (use_ != tls_use::client) rules.greeting_delay = duration::max();
    return std::move(made_);
  }

 private:
  void complain(const value& of, const std::string& reason) {
    to_.error(of.where, "error parsing tls config, " + reason);
  }

  void check_whole(const value& block) {
    const bool has_cert = !single_.cert_file.empty();
    const bool has_key = !single_.key_file.empty();
    const bool has_list = !made_.certificates.empty();
    const bool may_lack_one = use_ == tls_use::client || use_ == tls_use::remote_gateway;
    if (has_cert && has_list)
      complain(block, "cannot combine 'cert_file' option with 'certs' option");
    else if (has_cert && !has_key)
      to_.error(block.where, "missing 'key_file' in TLS configuration");
    else if (!has_cert && (has_key || !(has_list || may_lack_one)))
      to_.error(block.where, "missing 'cert_file' in TLS configuration");
    if (!allows_weak_suites_ && !weak_suites_.empty())
      to_.error(block.where,
                "insecure cipher suites configured without "
                "'allow_insecure_cipher_suites' option set: " +
                    weak_suites_);
  }

  void read_path(const entry& one, std::string& into) {
    const auto* path = one.content.as<std::string>();
    if (path == nullptr) return complain(one.content, "expected '" + one.key + "' to be filename");
    into = *path;
  }

  void read_pairs(const entry& one) {
    for (const value& each : list_of(one)) {
      const map* const fields = to_.fields(each);
      if (fields == nullptr) continue;
      tls_block::key_pair& pair = made_.certificates.emplace_back();
      for (const entry& file : *fields) {
        if (!is_named("cert_file key_file", file.key)) return to_.unknown(file);
        read_path(file, is_named("cert_file", file.key) ? pair.cert_file : pair.key_file);
      }
      if (pair.cert_file.empty() || pair.key_file.empty())
        complain(each, "each of '" + one.key + "' needs 'cert_file' and 'key_file'");
    }
  }

  void read_switch(const entry& one, bool& into) {
    const auto* truth = one.content.as<bool>();
    if (truth == nullptr)
      return complain(one.content, "expected '" + one.key + "' to be a boolean");
    into = *truth;
  }

  void read_verify(const entry& one) {
    made_.mentions_verify = true;
    read_switch(one, made_.rules.verifies_clients);
  }

  void read_revocation(const entry& one) { made_.ocsp_peer = read_ocsp_peer(to_, one); }

  void read_known_urls(const entry& one) {
    read_switch(one, made_.checks_known_urls);
    if (made_.checks_known_urls && use_ != tls_use::cluster)
      to_.error(one.content.where, one.key + " not supported in this context");
  }

  /// returns: the elements; none after a complaint.
  array list_of(const entry& one) {
    const auto* list = one.content.as<array>();
    if (list == nullptr)
      to_.wrong_type(one.content, {array(), {}, false});
    else if (list->empty())
      complain(one.content, "'" + one.key + "' cannot be empty");
    return list == nullptr ? array() : *list;
  }

  void read_suites(const entry& one) {
    for (const value& each : list_of(one)) {
      const auto name = to_.text(each);
      if (!name) return;
      const tls::suite* const known = tls::find_suite(*name);
      if (known == nullptr) return to_.error(each.where, "unrecognized cipher " + *name);
      const bool is_broken = known->kind == tls::suite_kind::broken;
      if (is_broken) to_.note("cipher " + *name + " is broken, and not offered");
      if (is_broken || known->kind == tls::suite_kind::weak)
        weak_suites_ += (weak_suites_.empty() ? "" : ", ") + *name;
      made_.rules.suites.push_back(*name);
    }
  }

  void read_curves(const entry& one) {
    std::string hybrid;  // post-quantum key exchange, which OpenSSL 3.0 lacks
    for (const value& each : list_of(one)) {
      const auto name = to_.text(each);
      if (!name) return;
      if (is_named("x25519mlkem768 secp256r1mlkem768 secp384r1mlkem1024", *name)) {
        to_.note("curve " + *name + " is not supported, and not offered");
        hybrid = *name;
      } else if (tls::find_curve(*name) == nullptr) {
        return to_.error(each.where, "unrecognized curve preference " + *name);
      } else {
        made_.rules.curves.push_back(*name);
      }
    }
    if (!hybrid.empty() && made_.rules.curves.empty())
      to_.error(one.content.where, "curve " + hybrid + " is not supported: add another one");
  }

  void read_version(const entry& one) {
    const std::string version = printed(one.content);
    const bool is_text = one.content.as<std::string>() != nullptr;
    made_.rules.needs_1_3 = version == "1.3";
    if (is_text && (version == "1.2" || version == "1.3")) return;
    const bool is_old = version == "1.0" || version == "1.1";
    const std::string fault = !is_text ? "'min_version' wrong type: "
                              : is_old ? "unsupported TLS version: TLS "
                                       : "unknown version: ";
    to_.error(one.content.where, "error parsing tls config: " + fault + version);
  }

  void read_time_limit(const entry& one) {
    using seconds = std::chrono::duration<double>;
    seconds length{};
    if (const auto* whole = one.content.as<std::int64_t>()) {
      length = seconds(static_cast<double>(*whole));
    } else if (const auto* number = one.content.as<double>()) {
      length = seconds(*number);
    } else if (const auto* text = one.content.as<std::string>()) {
      const parsed_duration parsed = parse_duration(*text);
      if (!parsed.error.empty()) return complain(one.content, "'timeout' " + parsed.error);
      length = parsed.value;
    } else {
      return complain(one.content, "'timeout' wrong type");
    }
    if (length < seconds::zero()) return complain(one.content, "'timeout' needs to be positive");
    if (length > seconds::zero())
      made_.rules.timeout = std::chrono::round<duration>(std::min<seconds>(length, wait_max));
  }

  void read_pins(const entry& one) {
    constexpr std::size_t digits = 64;
    const std::string what = "hex-encoded sha256 of DER encoded SubjectPublicKeyInfo";
    const auto* list = one.content.as<array>();
    if (list == nullptr)
      return complain(one.content, "expected 'pinned_certs' to be a list of " + what);
    made_.mentions_pins = true;
    for (const value& each : *list) {
      auto pin = to_.text(each);
      if (!pin) return;
      std::ranges::transform(*pin, pin->begin(), lower);
      if (pin->size() != digits || pin->find_first_not_of("0123456789abcdef") != std::string::npos)
        return complain(each, "'pinned_certs' key " + *pin + " does not look like " + what);
      made_.rules.pins.push_back(*pin);
    }
    std::ranges::sort(made_.rules.pins);
  }

  void read_rate(const entry& one) {
    const auto* rate = one.content.as<std::int64_t>();
    if (rate == nullptr) return complain(one.content, "'connection_rate_limit' wrong type");
    made_.rules.rate_limit =
        static_cast<std::uint32_t>(std::clamp<std::int64_t>(*rate, 0, UINT32_MAX));
  }

  void read_first(const entry& one) {
    const std::string name = "field " + quoted(one.key);
    if (one.content.as<bool>() == nullptr && one.content.as<std::string>() == nullptr)
      return to_.error(one.content.where, name + " should be a boolean or a string, got " +
                                              std::string(type_name(one.content)));
    const std::string word = printed(one.content);
    duration& delay = made_.rules.greeting_delay;
    if (is_named("true on", word))
      delay = duration::max();
    else if (is_named("false off", word))
      delay = duration::zero();
    else if (is_named("auto auto_fallback", word))
      delay = std::chrono::milliseconds(50);
    else if (const parsed_duration parsed = parse_duration(word); parsed.error.empty())
      delay = parsed.value > duration::zero() ? std::min(parsed.value, wait_max) : duration::max();
    else
      to_.error(one.content.where, name + "'s value " + quoted(word) + " is invalid");
  }

  /// Longer times act as this one, so that no deadline overflows.
  static constexpr duration wait_max = std::chrono::hours(24 * 365);

  reading& to_;
  tls_use use_;
  tls_block made_;
  tls_block::key_pair single_;
  bool is_insecure_ = false;
  bool allows_weak_suites_ = true;  ///< as nats-server 2.9 does
  std::string weak_suites_;
};

map pair_fields(const tls_block::key_pair& of) {
  return {{"cert_file", {of.cert_file, {}, false}}, {"key_file", {of.key_file, {}, false}}};
}

}  // namespace

std::optional<tls_block> read_tls_block(reading& to, const entry& one, tls_use use) {
  const map* const fields = to.fields(one.content);
  if (fields == nullptr) return std::nullopt;
  const std::size_t errors = to.errors.size();
  tls_reader reader(to, use);
  for (const entry& each : *fields) reader.read(each);
  return reader.finish(one.content, to.errors.size() == errors);
}

std::optional<value> tls_value(const std::optional<tls_block>& block) {
  if (!block) return std::nullopt;
  array pairs;
  for (const auto& each : block->certificates) pairs.push_back({pair_fields(each), {}, false});
  map fields;
  if (pairs.size() == 1) fields = *pairs.front().as<map>();
  if (pairs.size() > 1) fields.push_back({"certs", {pairs, {}, false}});
  const auto add = [&fields](const char* key, const auto& content) {
    fields.push_back({key, *as_value(content)});
  };
  const tls::settings& rules = block->rules;
  if (!block->ca_file.empty()) add("ca_file", block->ca_file);
  add("verify", rules.verifies_clients);
  add("verify_and_map", block->maps_users);
  if (block->checks_known_urls) add("verify_cert_and_check_known_urls", true);
  if (!rules.verifies_servers) add("insecure", true);
  add("timeout", rules.timeout);
  add("min_version", std::string(rules.needs_1_3 ? "1.3" : "1.2"));
  if (!rules.suites.empty()) add("cipher_suites", rules.suites);
  if (!rules.curves.empty()) add("curve_preferences", rules.curves);
  if (!rules.pins.empty()) add("pinned_certs", rules.pins);
  if (block->ocsp_peer) fields.push_back({"ocsp_peer", ocsp_peer_value(*block->ocsp_peer)});
  add("connection_rate_limit", rules.rate_limit);
  if (rules.greeting_delay == duration::zero() || rules.greeting_delay == duration::max())
    add("handshake_first", rules.greeting_delay != duration::zero());
  else
    add("handshake_first", rules.greeting_delay);
  return value{std::move(fields), {}, false};
}

}  // namespace wirebird::config
