#include "control/config/rows/jetstream.hh"

#include "control/config/duration.hh"
#include "control/config/engine/fields.hh"
#include "control/config/rows/meanings.hh"
#include "control/config/rows/mqtt.hh"
#include "control/config/rows/types.hh"

#include <algorithm>
#include <map>
#include <utility>

namespace wirebird::config {

namespace {

template <passed_type Type>
void read_passed(reading& to, const entry& one, jetstream_options& into) {
  pass_field(to, one, Type, into.passed);
}
constexpr unprinted<read_passed<passed_type::size>> passed_size("bytes");
constexpr unprinted<read_passed<passed_type::number>> passed_number("number");
constexpr unprinted<read_passed<passed_type::boolean>> passed_boolean("boolean");
constexpr unprinted<read_passed<passed_type::text>> passed_text("text");
/// check_jetstream_change() refuses a change of any other field that is passed to the engine.
constexpr reload_rule applied_by_engine = judged_by(nullptr, "changes");

void read_extension_hint(reading& to, const entry& one) {
  if (!is_named("no_extend", to.text(one.content).value_or("no_extend")))
    to.error(one.content.where,
             "a JetStream domain cannot be extended over a leaf node: give this server a domain of "
             "its own");
}

std::optional<value> only_if_false(bool truth) {
  return truth ? std::nullopt : as_value(false);
}

constexpr auto engine_rows = rows_for<jetstream_options>({
    {"enabled enable", custom<read_nothing, only_if_false, &jetstream_options::is_on>("boolean"),
     "Whether the block counts", defaults_to("true")},
    {"store_dir store storedir", named("path", as_text<&jetstream_options::store_dir>),
     "The streams are in `jetstream` below it", omit_default, defaults_to("the state directory")},
    {"domain", as_text<&jetstream_options::domain>,
     "Name under which other sites reach this JetStream", omit_default},
    {"max_memory_store max_mem_store max_mem", passed_size, "Limit of all memory streams",
     applied_by_engine, defaults_to("75% of the memory")},
    {"max_file_store max_file", passed_size, "Limit of all file streams", applied_by_engine,
     defaults_to("75% of the free space")},
    {"key ek encryption_key", passed_text, "Key that encrypts the store"},
    {"prev_key prev_ek prev_encryption_key", passed_text, "The previous key, while it is replaced"},
    {"cipher", passed_text, "Cipher of the store: chacha or aes"},
    {"sync_interval sync", unprinted<read_passed<passed_type::any>>("duration or always"),
     "Time between flushes to the disk; turns group commit off, so a power cut can lose messages",
     defaults_to("group commit")},
    {"strict", passed_boolean, "Refuse API requests with unknown fields"},
    {"unique_tag", passed_text, "Prefix of a server tag in which replicas must differ"},
    {"limits", unprinted<read_passed<passed_type::block>>("block"),
     "Limits, as in nats-server; a reload needs an engine from 2.15 on", applied_by_engine},
    {"max_outstanding_catchup", passed_size, "Data in flight to replicas that catch up"},
    {"max_buffered_size", passed_size, "Data that may wait to be stored in one stream"},
    {"max_buffered_msgs", passed_number, "Messages that may wait to be stored in one stream"},
    {"request_queue_limit", passed_number, "API requests that may wait"},
    {"info_queue_limit", passed_number, "API requests for information that may wait"},
    {"meta_compact", passed_number, "Entries at which the meta log is compacted",
     applied_by_engine},
    {"meta_compact_size", passed_size, "Size at which it is compacted", applied_by_engine},
    {"meta_compact_sync", passed_boolean, "Compact it synchronously", applied_by_engine},
    {"max_concurrent_io", passed_number, "Disk operations at the same time"},
    {"extension_hint", unprinted<read_extension_hint>("no_extend"),
     "A domain cannot be extended over a leaf node"},
});
constexpr block_of<jetstream_options> engine_fields("JetStream", engine_rows);

template <auto Member>
constexpr read_by<read_storage_size, Member> as_quota("number; -1: no limit");

constexpr auto account_storage_rows = rows_for<jetstream_limits>({
    {"max_memory max_mem mem memory", as_quota<&jetstream_limits::max_memory>,
     "Limit of its memory streams", omit_default},
    {"max_file max_store max_disk store disk", as_quota<&jetstream_limits::max_file>,
     "Limit of its file streams", omit_default},
    {"max_streams streams", as_quota<&jetstream_limits::max_streams>, "Limit of streams",
     omit_default},
    {"max_consumers consumers", as_quota<&jetstream_limits::max_consumers>,
     "Limit of consumers of one stream", omit_default},
    {"max_ack_pending", as_quota<&jetstream_limits::max_ack_pending>,
     "Limit of a consumer's unacknowledged messages", omit_default},
    {"memory_max_stream_bytes mem_max_stream_bytes",
     as_quota<&jetstream_limits::memory_max_stream_bytes>, "Limit of one memory stream",
     omit_default},
    {"disk_max_stream_bytes store_max_stream_bytes",
     as_quota<&jetstream_limits::disk_max_stream_bytes>, "Limit of one file stream", omit_default},
    {"max_bytes_required max_stream_bytes max_bytes",
     as_boolean<&jetstream_limits::max_bytes_required>, "Each stream must set max_bytes",
     omit_default},
    {"cluster_traffic", named("system or owner", as_text<&jetstream_limits::cluster_traffic>),
     "The account that carries the replication of its streams", omit_default,
     defaults_to("system")},
});

/// A block enables JetStream, even an empty one, unless it says `enabled: false`.
bool enables_jetstream(const value& of) {
  if (const auto* const fields = of.as<map>())
    return std::ranges::none_of(*fields, [](const entry& field) {
      return is_named("enabled enable", field.key) && is_nothing(field.content);
    });
  const auto* const word = of.as<std::string>();
  return word != nullptr ? !word->empty() && !is_named("disabled disable false", *word)
                         : !is_nothing(of);
}

/// returns: the fields of a value that enables JetStream; null for `true` and `enabled`.
const map* fields_of_switch(reading& to, const value& of) {
  const auto* const word = of.as<std::string>();
  if (of.as<map>() == nullptr && of.as<bool>() == nullptr &&
      (word == nullptr || !is_named("enabled enable true", *word)))
    to.error(of.where, "jetstream must be a block, a boolean, enabled or disabled, not " +
                           quoted(printed(of)));
  return of.as<map>();
}

void read_jetstream_block(reading& to, const entry& one) {
  if (const map* const fields = fields_of_switch(to, one.content))
    engine_fields.read(to, *fields, to.into.jetstream);
}

void read_account_jetstream(reading& to, const entry& one) {
  if (!enables_jetstream(one.content)) return;
  if (one.key == to.into.system_account)
    return to.error(one.content.where, "Not allowed to enable JetStream on the system account");
  jetstream_limits& into = to.into.jetstream.accounts.emplace_back(engine_account{one.key}).limits;
  if (const map* const fields = fields_of_switch(to, one.content))
    account_storage_fields.read(to, *fields, into);
}

bool is_domain_name(std::string_view name) noexcept {
  return std::ranges::none_of(name, [](char one) {
    return one == '.' || one == '*' || one == '>' || static_cast<unsigned char>(one) <= ' ';
  });
}

void read_default_domains(reading& to, const entry& one) {
  const map* const fields = one.content.as<map>();
  if (fields == nullptr) {
    if (!is_nothing(one.content)) to.without_effect(one, "it is not a block of accounts");
    return;
  }
  for (const entry& field : *fields) {
    const auto* const domain = field.content.as<std::string>();
    if (domain != nullptr && is_domain_name(*domain))
      to.into.jetstream.default_domains.emplace_back(field.key, *domain);
    else
      to.note("default_js_domain has no valid domain for " + quoted(field.key) + ": it is ignored");
  }
}

void read_feature_flags(reading& to, const entry& one) {
  const map* const fields = one.content.as<map>();
  if (!to.into.jetstream.is_on) return to.without_effect(one, "jetstream is not enabled");
  if (fields == nullptr) return to.without_effect(one, "it is not a block");
  std::map<std::string, bool> sorted;
  for (const entry& field : *fields) {
    if (const bool* const is_on = field.content.as<bool>())
      sorted[field.key] = *is_on;
    else
      to.without_effect(field, "a feature flag must be true or false");
  }
  for (const auto& [name, is_on] : sorted) put(to.into.jetstream.feature_flags, name, is_on);
}

std::optional<value> feature_flags_value(const options& of) {
  if (of.jetstream.feature_flags.empty()) return std::nullopt;
  return value{of.jetstream.feature_flags};
}

result<> check_jetstream(const options& run) {
  if (!is_domain_name(run.jetstream.domain))
    return std::unexpected("invalid domain name: may not contain ., * or > or white space");
  if (!run.limits.headers) return std::unexpected("jetstream does not work with no_header_support");
  if (!has_clustered_engine(run)) return {};
  if (run.server_name.empty())
    return std::unexpected("jetstream cluster requires `server_name` to be set");
  if (run.cluster.name.empty())
    return std::unexpected("jetstream cluster requires `cluster.name` to be set");
  return {};
}

/// A server without JetStream still belongs to a domain, whose other servers store the streams.
/// The other fields stay unread.
void read_domain_of_others(reading& to, const reading::engine_entries& given) {
  jetstream_options& into = to.into.jetstream;
  for (const entry& block : given.jetstream) {
    const map* const fields = block.content.as<map>();
    if (fields == nullptr) continue;
    for (const entry& field : *fields) {
      if (!is_named("domain", field.key)) continue;
      if (const auto* const name = field.content.as<std::string>(); name && is_domain_name(*name))
        into.domain = *name;
      else
        to.without_effect(field, "it is not a valid name for a JetStream domain");
    }
  }
  if (into.domain.empty()) return;
  for (const entry& one : given.accounts)
    if (enables_jetstream(one.content) && one.key != to.into.system_account)
      into.accounts.push_back({one.key});
}

/// Reads the deferred entries, with the errors going to `to`.
void read_engine_entries(reading& to, const reading::engine_entries& given) {
  options& run = to.into;
  if (run.jetstream.is_on) {
    for (const entry& one : given.jetstream)
      if (enables_jetstream(one.content)) read_jetstream_block(to, one);
    for (const entry& one : given.store_dirs) read_text(to, one, run.jetstream.store_dir);
    for (const entry& one : given.accounts) read_account_jetstream(to, one);
    if (auto checked = check_jetstream(run); !checked) to.error(checked.error());
  } else {
    read_domain_of_others(to, given);
  }
  for (const entry& one : given.feature_flags) read_feature_flags(to, one);
  for (const entry& one : given.mqtt) read_mqtt_block(to, one);
  if (!run.mqtt.port) return;
  if (auto checked = check_mqtt(run); !checked) to.error(checked.error());
}

bool is_encryption_key(const entry& field) {
  return field.key == "key" || field.key == "prev_key";
}

std::optional<value> jetstream_value(const options& of) {
  if (!of.jetstream.is_on && of.jetstream.domain.empty()) return std::nullopt;
  map fields = std::get<map>(engine_fields.print(of.jetstream).content);
  for (entry field : of.jetstream.passed) {
    if (is_encryption_key(field))
      field.content = {std::string(field.key == "key" ? "JS_KEY" : "JS_PREV_KEY"), {}, true};
    fields.push_back(std::move(field));
  }
  return value{std::move(fields)};
}

void check_feature_flags_change(reload_plan& plan, const options& now, const options& next) {
  if (now.jetstream.is_on && next.jetstream.is_on)
    plan.refuse_change("FeatureFlags", printed({now.jetstream.feature_flags}),
                       printed({next.jetstream.feature_flags}));
}

/// The text of a field for the engine, which ignores the case of names and the order of entries.
std::string canonical_field(const value& of) {
  if (const auto* const text = of.as<std::string>()) {
    const auto length = parse_duration(*text);
    return length ? to_text(*length) : lower_case(*text);
  }
  const map* const fields = of.as<map>();
  if (fields == nullptr) return printed(of);
  std::set<std::string> sorted;
  for (const entry& each : *fields)
    sorted.insert(lower_case(each.key) + "{" + canonical_field(each.content) + "}");
  std::string joined;
  for (const std::string& each : sorted) joined += each;
  return joined;
}

/// Of the defaults, it knows only those that all releases of the engine share.
std::string meaning_of_field(const map& fields, const std::string& name) {
  const auto found = std::ranges::find(fields, name, &entry::key);
  if (found == fields.end()) return "";
  if (is_encryption_key(*found) || name == "unique_tag") return printed(found->content);
  std::string text = canonical_field(found->content);
  const bool is_default = name == "cipher" && is_named("chacha chachapoly", text);
  return is_default ? "" : text;
}

void check_jetstream_change(reload_plan& plan, const options& now, const options& next) {
  const jetstream_options& before = now.jetstream;
  const jetstream_options& after = next.jetstream;
  plan.refuse_change("JetStreamDomain", before.domain, after.domain);
  if (before.is_on != after.is_on)
    return plan.add_change(std::string("Reloaded: jetstream = ") +
                           (after.is_on ? "true" : "false"));
  if (canonical_path(before.store_dir) != canonical_path(after.store_dir))
    plan.refuse_change("JetStream store_dir", before.store_dir, after.store_dir);
  for (const option& field : engine_rows) {
    const std::string name(field.name());
    const std::string text = meaning_of_field(after.passed, name);
    if (meaning_of_field(before.passed, name) == text) continue;
    if (name == "limits")
      plan.add_change("Reloaded: jetstream limits");
    else if (field.reload.what() == applied_by_engine.what())
      plan.add_change(("Reloaded: jetstream " + name).append(" = ").append(text));
    else  // without the values, since some are keys
      plan.refuse("config reload not supported for JetStream: its " + name + " has changed");
  }
}

void check_engine_program_change(reload_plan& plan, const options& now, const options& next) {
  const auto program = [](const options& of) {
    const std::string name = of.jetstream.engine.empty() ? "nats-server" : of.jetstream.engine;
    return name.find('/') == name.npos ? name : canonical_path(name);
  };
  if (program(now) == program(next)) return;
  if (now.jetstream.is_on && next.jetstream.is_on)
    plan.refuse_change("jetstream_engine", now.jetstream.engine, next.jetstream.engine);
  else
    plan.add_change("Reloaded: jetstream_engine = " + next.jetstream.engine);
}

template <auto List>
void defer(reading& to, const entry& one) {
  (to.for_engine.*List).push_back(one);
}

using deferred = reading::engine_entries;

constexpr auto jetstream_rows = rows_for<options, &options::jetstream>({
    {"jetstream",
     custom<defer<&deferred::jetstream>, jetstream_value>("boolean, or block", flag_kind::boolean),
     "Enable JetStream functionality",
     judged_by(check_jetstream_change,
               "added or removed; otherwise only the storage limits, `limits` and the meta_compact "
               "fields change"),
     engine_fields, with_flag("js jetstream")},
    {"store_dir storedir", unprinted<defer<&deferred::store_dirs>>("path"),
     "Set the storage directory", with_flag("sd store_dir", "dir")},
    {"jetstream_engine", named("path", as_text<&jetstream_options::engine>),
     "The nats-server that stores streams (default: the installed one)",
     judged_by(check_engine_program_change, "refused while JetStream stays enabled"),
     with_flag("jetstream_engine", "program")},
    {"default_js_domain",
     read_by<read_default_domains, &jetstream_options::default_domains>("block of texts"),
     "For accounts without JetStream, the domain that serves their API calls", applied,
     omit_default},
    {"feature_flags",
     custom<defer<&deferred::feature_flags>, feature_flags_value>("block of booleans"),
     "Feature flags of the storage engine, from its release 2.14 on",
     judged_by(check_feature_flags_change, "refused")},
    {"mqtt", custom<defer<&deferred::mqtt>, mqtt_value>("block"),
     "Listener for MQTT clients; needs JetStream here or on a linked server",
     judged_by(check_mqtt_change, "all but the listener and its logins"), mqtt_fields},
});

}  // namespace

constexpr block_of<jetstream_limits> account_storage_fields("Account JetStream",
                                                            account_storage_rows);

constexpr option_table jetstream_table{"JetStream Options", "", jetstream_rows};

void settle_jetstream(reading& to) {
  options& run = to.into;
  const reading::engine_entries& given = to.for_engine;
  run.jetstream.is_on =
      !given.jetstream.empty() && enables_jetstream(given.jetstream.back().content);
  reading apart(run, to.file);
  read_engine_entries(apart, given);
  for (std::string& error : apart.errors) {
    if (run.ignore_unsupported)
      to.note(error + "; jetstream and mqtt are ignored");
    else
      to.error(std::move(error));
  }
  if (!apart.errors.empty()) {
    jetstream_options off;
    off.default_domains = std::move(run.jetstream.default_domains);
    run.jetstream = std::move(off);
    run.mqtt = {};
  }
  run.authorization.over_mqtt = run.mqtt.logins;
  if (run.mqtt.tls && run.mqtt.tls->maps_users)
    run.authorization.kinds_by_certificate |= auth::mqtt | auth::mqtt_websocket;
  if (run.jetstream.is_on) {
    to.no_system_account = false;  // JetStream needs one, so nats-server makes one as well
    return;
  }
  if (!given.store_dirs.empty() && run.ocsp.mode.value_or(ocsp_mode::off) != ocsp_mode::off)
    read_text(to, given.store_dirs.back(), run.ocsp.store_dir);
  else if (!given.store_dirs.empty() && !is_nothing(given.store_dirs.back().content))
    to.without_effect(given.store_dirs.back(), "jetstream is not enabled");
  if (!given.accounts.empty() && run.jetstream.domain.empty())
    to.note(
        "jetstream in an account has no effect: other servers of the cluster store the streams");
}

bool has_clustered_engine(const options& run) noexcept {
  return !run.is_standalone();
}

bool has_same_limits_block(const options& one, const options& other) {
  return meaning_of_field(one.jetstream.passed, "limits") ==
         meaning_of_field(other.jetstream.passed, "limits");
}

value limits_value(const jetstream_limits& limits) {
  return limits == jetstream_limits() ? value{true} : account_storage_fields.print(limits);
}

}  // namespace wirebird::config
