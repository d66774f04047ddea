#include "control/config/rows/jetstream.hh"

#include "control/config/engine/fields.hh"
#include "control/config/rows/mqtt.hh"
#include "control/config/rows/types.hh"

#include <algorithm>
#include <array>
#include <map>
#include <utility>

namespace wirebird::config {

namespace {

constexpr std::array passed_jetstream_fields{
    passed_field{"max_memory_store max_mem_store max_mem", passed_field::type::size},
    passed_field{"max_file_store max_file", passed_field::type::size},
    passed_field{"key ek encryption_key", passed_field::type::text},
    passed_field{"prev_key prev_ek prev_encryption_key", passed_field::type::text},
    passed_field{"cipher", passed_field::type::text},
    passed_field{"sync_interval sync", passed_field::type::any},
    passed_field{"strict", passed_field::type::boolean},
    passed_field{"unique_tag", passed_field::type::text},
    passed_field{"limits", passed_field::type::block,
                 "max_ack_pending max_ha_assets max_request_batch duplicate_window batch "
                 "max_inflight_per_stream max_inflight_total max_msgs timeout"},
    passed_field{"max_outstanding_catchup", passed_field::type::size},
    passed_field{"max_buffered_size", passed_field::type::size},
    passed_field{"max_buffered_msgs", passed_field::type::number},
    passed_field{"request_queue_limit", passed_field::type::number},
    passed_field{"info_queue_limit", passed_field::type::number},
    passed_field{"meta_compact", passed_field::type::number},
    passed_field{"meta_compact_size", passed_field::type::size},
    passed_field{"meta_compact_sync", passed_field::type::boolean},
    passed_field{"max_concurrent_io", passed_field::type::number},
};

struct account_limit_field {
  std::string_view names;
  std::int64_t jetstream_limits::*field;
};
constexpr std::array account_limit_fields{
    account_limit_field{"max_memory max_mem mem memory", &jetstream_limits::max_memory},
    account_limit_field{"max_file max_store max_disk store disk", &jetstream_limits::max_file},
    account_limit_field{"max_streams streams", &jetstream_limits::max_streams},
    account_limit_field{"max_consumers consumers", &jetstream_limits::max_consumers},
    account_limit_field{"max_ack_pending", &jetstream_limits::max_ack_pending},
    account_limit_field{"memory_max_stream_bytes mem_max_stream_bytes",
                        &jetstream_limits::memory_max_stream_bytes},
    account_limit_field{"disk_max_stream_bytes store_max_stream_bytes",
                        &jetstream_limits::disk_max_stream_bytes},
};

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
  const map* const fields = fields_of_switch(to, one.content);
  if (fields == nullptr) return;
  jetstream_options& into = to.into.jetstream;
  for (const entry& field : *fields) {
    if (is_named("store_dir store storedir", field.key)) {
      read_text(to, field, into.store_dir);
    } else if (is_named("domain", field.key)) {
      read_text(to, field, into.domain);
    } else if (is_named("extension_hint", field.key)) {
      if (!is_named("no_extend", to.text(field.content).value_or("no_extend")))
        to.error(field.content.where,
                 "a JetStream domain cannot be extended over a leaf node: give this server a "
                 "domain of its own");
    } else if (!is_named("enabled enable", field.key)) {
      pass_field(to, field, passed_jetstream_fields, into.passed);
    }
  }
}

void read_account_jetstream(reading& to, const entry& one) {
  if (!enables_jetstream(one.content)) return;
  if (one.key == to.into.system_account)
    return to.error(one.content.where, "Not allowed to enable JetStream on the system account");
  jetstream_limits& into = to.into.jetstream.accounts.emplace_back(engine_account{one.key}).limits;
  const map* const fields = fields_of_switch(to, one.content);
  if (fields == nullptr) return;
  for (const entry& field : *fields) {
    const auto limit = std::ranges::find_if(account_limit_fields, [&field](const auto& each) {
      return is_named(each.names, field.key);
    });
    if (limit != account_limit_fields.end())
      into.*limit->field = read_storage_size(to, field);
    else if (is_named("max_bytes_required max_stream_bytes max_bytes", field.key))
      read_boolean(to, field, into.max_bytes_required);
    else if (is_named("cluster_traffic", field.key))
      read_text(to, field, into.cluster_traffic);
    else
      to.unknown(field);
  }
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
  return value{of.jetstream.feature_flags, {}, false};
}

std::string jetstream_conflict(const options& run) {
  if (!is_domain_name(run.jetstream.domain))
    return "invalid domain name: may not contain ., * or > or white space";
  if (!run.limits.headers) return "jetstream does not work with no_header_support";
  if (!has_clustered_engine(run)) return "";
  if (run.server_name.empty()) return "jetstream cluster requires `server_name` to be set";
  return run.cluster.name.empty() ? "jetstream cluster requires `cluster.name` to be set" : "";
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
    if (std::string conflict = jetstream_conflict(run); !conflict.empty())
      to.error(std::move(conflict));
  } else {
    read_domain_of_others(to, given);
  }
  for (const entry& one : given.feature_flags) read_feature_flags(to, one);
  for (const entry& one : given.mqtt)
    if (asks_for_mqtt(one)) read_mqtt_block(to, one);
  if (std::string conflict = run.mqtt.port ? mqtt_conflict(run) : ""; !conflict.empty())
    to.error(std::move(conflict));
}

bool is_encryption_key(const entry& field) {
  return field.key == "key" || field.key == "prev_key";
}

std::optional<value> jetstream_value(const options& of) {
  if (!of.jetstream.is_on && of.jetstream.domain.empty()) return std::nullopt;
  map fields;
  if (!of.jetstream.is_on) put(fields, "enabled", false);
  if (!of.jetstream.store_dir.empty()) put(fields, "store_dir", of.jetstream.store_dir);
  if (!of.jetstream.domain.empty()) put(fields, "domain", of.jetstream.domain);
  for (entry field : of.jetstream.passed) {
    if (is_encryption_key(field))
      field.content = {std::string(field.key == "key" ? "JS_KEY" : "JS_PREV_KEY"), {}, true};
    fields.push_back(std::move(field));
  }
  return value{std::move(fields), {}, false};
}

std::optional<value> default_domains_value(const options& of) {
  map fields;
  for (const auto& [account, domain] : of.jetstream.default_domains) put(fields, account, domain);
  if (fields.empty()) return std::nullopt;
  return value{std::move(fields), {}, false};
}

void judge_feature_flags(reload_plan& plan, const options& now, const options& next) {
  if (now.jetstream.is_on && next.jetstream.is_on)
    plan.refuse_change("FeatureFlags", printed({now.jetstream.feature_flags, {}, false}),
                       printed({next.jetstream.feature_flags, {}, false}));
}

void judge_jetstream(reload_plan& plan, const options& now, const options& next) {
  const jetstream_options& before = now.jetstream;
  const jetstream_options& after = next.jetstream;
  plan.refuse_change("JetStreamDomain", before.domain, after.domain);
  if (before.is_on != after.is_on)
    return plan.add_change(std::string("Reloaded: jetstream = ") +
                           (after.is_on ? "true" : "false"));
  plan.refuse_change("JetStream store_dir", before.store_dir, after.store_dir);
  for (const passed_field& field : passed_jetstream_fields) {
    const std::string name(field.names.substr(0, field.names.find(' ')));
    const auto text = [&name](const map& fields) {
      const auto found = std::ranges::find(fields, name, &entry::key);
      return found == fields.end() ? "" : printed(found->content);
    };
    if (text(before.passed) == text(after.passed)) continue;
    if (name == "max_memory_store" || name == "max_file_store" || name.starts_with("meta_compact"))
      plan.add_change("Reloaded: jetstream " + name + " = " + text(after.passed));
    else if (plan.refusal.empty())  // without the values, since some are keys
      plan.refusal = "config reload not supported for JetStream: its " + name + " has changed";
  }
}

void judge_engine_program(reload_plan& plan, const options& now, const options& next) {
  if (now.jetstream.is_on && next.jetstream.is_on)
    plan.refuse_change("jetstream_engine", now.jetstream.engine, next.jetstream.engine);
  else if (now.jetstream.engine != next.jetstream.engine)
    plan.add_change("Reloaded: jetstream_engine = " + next.jetstream.engine);
}

template <auto List>
void defer(reading& to, const entry& one) {
  (to.for_engine.*List).push_back(one);
}

using deferred = reading::engine_entries;

constexpr std::array jetstream_table{
    option{
        "jetstream",
        "js jetstream",
        "",
        {"boolean, or block: see JetStream", flag_kind::boolean, defer<&deferred::jetstream>,
         jetstream_value},
        judged_by(
            judge_jetstream,
            "added or removed; otherwise only the storage limits and meta_compact fields change"),
        "Enable JetStream functionality"},
    option{"store_dir storedir",
           "sd store_dir",
           "dir",
           {"path", flag_kind::text, defer<&deferred::store_dirs>},
           stateless,
           "Set the storage directory"},
    option{"jetstream_engine", "jetstream_engine", "program",
           named("path", as_text<&options::jetstream, &jetstream_options::engine>),
           judged_by(judge_engine_program, "refused while JetStream stays enabled"),
           "The nats-server that stores streams (default: the installed one)"},
    option{"default_js_domain",
           "",
           "",
           {"block of texts", flag_kind::text, read_default_domains, default_domains_value},
           applied,
           "For accounts without JetStream, the domain that serves their API calls"},
    option{"feature_flags",
           "",
           "",
           {"block of booleans", flag_kind::text, defer<&deferred::feature_flags>,
            feature_flags_value},
           judged_by(judge_feature_flags, "refused"),
           "Feature flags of the storage engine, from its release 2.14 on"},
    option{"mqtt",
           "",
           "",
           {"block: see MQTT", flag_kind::text, defer<&deferred::mqtt>, mqtt_value},
           judged_by(judge_mqtt, "all but the listener and its logins"),
           "Listener for MQTT clients; needs JetStream here or on a linked server"},
};

}  // namespace

std::span<const option> jetstream_rows() noexcept {
  return jetstream_table;
}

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
  return run.cluster.port || run.gateways.is_on();
}

value limits_value(const jetstream_limits& limits) {
  map fields;
  for (const auto& [names, field] : account_limit_fields)
    if (limits.*field != -1)
      put(fields, std::string(names.substr(0, names.find(' '))), limits.*field);
  if (limits.max_bytes_required) put(fields, "max_bytes_required", true);
  if (!limits.cluster_traffic.empty()) put(fields, "cluster_traffic", limits.cluster_traffic);
  if (fields.empty()) return {true, {}, false};
  return {std::move(fields), {}, false};
}

}  // namespace wirebird::config
