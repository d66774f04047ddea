// wirebird_set(). Options that the commands also have are named as their flags.
#include "client/api/handle.hh"
#include "client/calls/call_table.hh"
#include "protocol/subject.hh"

#include <charconv>
#include <climits>

namespace wirebird::client {

namespace {

/// Half of the slots of a call table. The others are for the calls of consumers and watches.
constexpr int open_calls_limit = call_table::slots_max / 2;

std::string* text_option(connect_settings& settings, std::string_view name) {
  const std::pair<std::string_view, std::string*> options[] = {
      {"user", &settings.login.user},      {"password", &settings.login.password},
      {"token", &settings.login.token},    {"creds", &settings.login.creds_file},
      {"nkey", &settings.login.nkey_file}, {"jwt", &settings.login.bearer_token},
      {"tlsca", &settings.tls.ca_file},    {"tlscert", &settings.tls.cert_file},
      {"tlskey", &settings.tls.key_file},  {"connection-name", &settings.name}};
  for (const auto& [known, field] : options)
    if (known == name) return field;
  return nullptr;
}

bool* flag_option(connect_settings& settings, std::string_view name) {
  const std::pair<std::string_view, bool*> options[] = {
      {"tlsfirst", &settings.tls_first},
      {"background-connect", &settings.connects_in_background},
      {"echo", &settings.profile.takes_own_messages},
      {"shuffle", &settings.shuffles_servers},
      {"skip-announced", &settings.skips_announced_servers},
      {"overlap", &settings.overlaps_subscriptions}};
  for (const auto& [known, field] : options)
    if (known == name) return field;
  return nullptr;
}

struct given_option {
  std::string_view name, value;

  [[noreturn]] void reject(const std::string& wanted) const {
    throw failure(cause::invalid, "the option " + std::string(name) + " takes " + wanted +
                                      ", not \"" + std::string(value) + '"');
  }
  [[nodiscard]] bool as_flag() const {
    if (value != "true" && value != "false") reject("true or false");
    return value == "true";
  }
  [[nodiscard]] int as_number(int least, int most = INT_MAX) const {
    int number = 0;
    const auto [end, error] = std::from_chars(value.begin(), value.end(), number);
    if (error != std::errc() || end != value.end() || number < least || number > most)
      reject("a whole number from " + std::to_string(least) + " to " + std::to_string(most));
    return number;
  }
  [[nodiscard]] clock::duration as_time(int least) const {
    return value == "-1" ? forever : std::chrono::milliseconds(as_number(least));
  }
  [[nodiscard]] std::string_view as_subject() const {
    if (!is_one_word(value) || !protocol::is_valid_subscription(value) ||
        protocol::has_wildcard(value))
      reject("a subject without wildcards");
    return value;
  }
};

void set_option(connect_settings& settings, const given_option& option) {
  const std::string_view name = option.name;
  if (std::string* const text = text_option(settings, name))
    *text = option.value;
  else if (bool* const flag = flag_option(settings, name))
    *flag = option.as_flag();
  else if (name == "inbox-prefix")
    settings.inbox_prefix = option.as_subject();
  else if (name == "jetstream-prefix")
    settings.jetstream_prefix = option.as_subject();
  else if (name == "timeout-ms")
    settings.timeout = option.as_time(1);
  else if (name == "ping-ms")
    settings.ping_interval = option.as_time(1);
  else if (name == "reconnect-ms")
    settings.reconnect_time = option.as_time(0);
  else if (name == "reconnect-pause-ms")
    settings.reconnect_pause = std::chrono::milliseconds(option.as_number(1));
  else if (name == "linger-ms")
    settings.linger_time = option.as_time(0);
  else if (name == "open-calls")
    settings.open_calls_max = static_cast<std::size_t>(option.as_number(1, open_calls_limit));
  else if (name == "send-buffer")
    settings.send_buffer_bytes = static_cast<std::size_t>(option.as_number(1));
  else if (name == "receive-buffer")
    settings.receive_buffer_bytes = static_cast<std::size_t>(option.as_number(1));
  else
    throw failure(cause::invalid, "there is no option \"" + std::string(name) + '"');
}

}  // namespace

}  // namespace wirebird::client

wirebird_status wirebird_set(wirebird_client* client, const char* name, const char* value) {
  using namespace wirebird::client;
  return guarded(client, [&] {
    require(name != nullptr && value != nullptr, "the name or the value of the option is null");
    set_option(client->settings, {name, value});
    return WIREBIRD_OK;
  });
}
