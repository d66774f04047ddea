#include "protocol/mqtt/jetstream.hh"

#include "protocol/base64.hh"
#include "protocol/headers.hh"
#include "protocol/json_reader.hh"
#include "protocol/subject.hh"

#include <algorithm>
#include <array>
#include <charconv>
#include <utility>

namespace wirebird::protocol::mqtt {

namespace {

/// Takes a key or a value, and the separator behind it. requires: a part of valid JSON.
std::string_view take_json_element(std::string_view& rest) noexcept {
  rest.remove_prefix(std::min(rest.find_first_not_of(" \t\r\n"), rest.size()));
  std::size_t size = 0;
  int depth = 0;
  for (bool is_quoted = false; size < rest.size(); ++size) {
    const char letter = rest[size];
    if (letter == '\\') ++size;
    if (letter == '"') is_quoted = !is_quoted;
    if (is_quoted) continue;
    if (depth == 0 && (letter == ':' || letter == ',' || letter == '}')) break;
    if (letter == '{' || letter == '[') ++depth;
    if (letter == '}' || letter == ']') --depth;
  }
  const std::string_view element = rest.substr(0, size);
  rest.remove_prefix(std::min(size + 1, rest.size()));
  return element;
}

/// Reads the usual spelling of the most frequent response without the JSON parser.
[[gnu::flatten]] bool read_plain_publish_ack(std::string_view json, api_response& into) {
  const auto skip = [&json](std::string_view front) {
    const bool is_there = json.starts_with(front);
    if (is_there) json.remove_prefix(front.size());
    return is_there;
  };
  const auto take_name = [&json] {
    std::size_t size = 0;
    while (size < json.size() && json[size] > '"' && json[size] <= 'z' && json[size] != '\\')
      ++size;
    return std::exchange(json, json.substr(size)).substr(0, size);
  };
  if (!skip(R"({"stream":")") || take_name().empty()) return false;
  const std::string_view domain = skip(R"(","domain":")") ? take_name() : std::string_view();
  if (!skip(R"(","seq":)") || !json.ends_with('}')) return false;
  std::uint64_t sequence = 0;
  const auto [end, error] = std::from_chars(json.data(), &json.back(), sequence);
  if (error != std::errc() || end != &json.back()) return false;
  into.sequence = sequence;
  into.domain = domain;
  return true;
}

}  // namespace

raw_members split_object(std::string_view json) {
  raw_members all;
  if (json.empty() || !read_json_object(json, {})) return all;
  json.remove_prefix(json.find('{') + 1);
  for (auto key = take_json_element(json); key.starts_with('"'); key = take_json_element(json)) {
    std::string name;
    const std::array wanted{json_member{"key", &name}};
    if (!read_json_object(std::string("{\"key\":").append(key).append("}"), wanted)) return {};
    all[name] = take_json_element(json);
  }
  return all;
}

std::vector<std::string_view> split_array(std::string_view json) {
  std::vector<std::string_view> all;
  if (!json.starts_with('[')) return all;
  json = json.substr(1, json.rfind(']') - 1);
  for (auto next = take_json_element(json); !next.empty(); next = take_json_element(json))
    all.push_back(next);
  return all;
}

std::string join_object(const raw_members& members) {
  json_object_writer out;
  for (const auto& [key, json] : members) out.add_json(key, json);
  return std::move(out).finish();
}

[[gnu::flatten]] std::uint64_t number_in(std::string_view text, int base) noexcept {
  std::uint64_t number = 0;
  // A constant base selects the fast conversion.
  if (base == 10)
    std::from_chars(text.data(), text.data() + text.size(), number);
  else
    std::from_chars(text.data(), text.data() + text.size(), number, base);
  return number;
}

std::uint64_t number_at(std::string_view json, const char* outer, const char* inner) {
  return number_in(split_object(split_object(json)[outer])[inner]);
}

api_response read_response(std::string_view header_block, std::string_view json) {
  if (json.empty() && headers(header_block).status() == "503")
    return {api_error::no_responders, "JetStream is not available"};
  api_response response{.json = json};
  if (read_plain_publish_ack(json, response)) return response;
  stream_message& message = response.message;
  std::uint64_t status = 0;
  std::uint64_t code = 0;
  const std::array of_error{json_member{"code", &status}, json_member{"err_code", &code},
                            json_member{"description", &response.description}};
  const std::array of_message{
      json_member{"seq", &message.sequence}, json_member{"subject", &message.subject},
      json_member{"hdrs", &message.headers}, json_member{"data", &message.payload},
      json_member{"time", &message.time}};
  const json_members error_members{of_error};
  const json_members message_members{of_message};
  const std::array wanted{
      json_member{"seq", &response.sequence}, json_member{"domain", &response.domain},
      json_member{"duplicate", &response.is_duplicate}, json_member{"error", &error_members},
      json_member{"message", &message_members}};
  if (!read_json_object(json, wanted)) return {api_error::other, "invalid response of JetStream"};
  response.error = code == 0 && status != 0 ? api_error::other : static_cast<api_error>(code);
  for (std::string* const part : {&message.headers, &message.payload}) {
    std::optional<std::string> bytes = from_base64(*part);
    if (!bytes) return {api_error::other, "invalid response of JetStream"};
    *part = std::move(*bytes);
  }
  return response;
}

std::uint64_t last_sequence_in(const api_response& response) noexcept {
  const std::string_view text = response.description;
  return response.error == api_error::wrong_sequence ? number_in(text.substr(text.rfind(' ') + 1))
                                                     : 0;
}

consumer_state read_consumer_state(std::string_view json) {
  consumer_state found;
  const std::array of_delivered{json_member{"stream_seq", &found.delivered},
                                json_member{"consumer_seq", &found.deliveries}};
  const std::array of_configuration{json_member{"filter_subject", &found.filter}};
  const json_members configuration_members{of_configuration};
  const std::array of_floor{json_member{"stream_seq", &found.ack_floor}};
  const json_members delivered_members{of_delivered};
  const json_members floor_members{of_floor};
  const std::array wanted{json_member{"num_pending", &found.undelivered},
                          json_member{"num_ack_pending", &found.unacknowledged},
                          json_member{"delivered", &delivered_members},
                          json_member{"ack_floor", &floor_members},
                          json_member{"config", &configuration_members},
                          json_member{"push_bound", &found.has_subscriber}};
  return !json.empty() && read_json_object(json, wanted) ? found : consumer_state();
}

std::optional<delivery_info> read_ack_subject(std::string_view subject) noexcept {
  if (!subject.starts_with("$JS.ACK.")) return std::nullopt;
  // The longer form has a domain and an account in front of the stream and the consumer.
  std::array<std::string_view, 11> parts;
  std::size_t count = 0;
  for (const std::string_view token : tokens(subject))
    if (count < parts.size()) parts[count++] = token;
  if (count != 9 && count != parts.size()) return std::nullopt;
  return delivery_info{number_in(parts[count - 5]), number_in(parts[count - 4]),
                       number_in(parts[count - 2]), number_in(parts[count - 3]),
                       number_in(parts[count - 1])};
}

}  // namespace wirebird::protocol::mqtt
