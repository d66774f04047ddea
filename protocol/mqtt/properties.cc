#include "protocol/mqtt/properties.hh"

#include "protocol/mqtt/fields.hh"
#include "protocol/mqtt/topics.hh"

namespace wirebird::protocol::mqtt {

namespace {

constexpr std::uint64_t property_bits(auto... ids) noexcept {
  return (... | (std::uint64_t{1} << static_cast<unsigned>(ids)));
}

std::uint64_t properties_allowed_at(property_place place) noexcept {
  using enum property_id;
  constexpr std::uint64_t of_message =
      property_bits(payload_format, message_expiry, content_type, response_topic, correlation_data,
                    user_property);
  switch (place) {
    case property_place::connect:
      return property_bits(session_expiry, authentication_method, authentication_data,
                           request_problem_information, request_response_information,
                           receive_maximum, topic_alias_maximum, maximum_packet_size,
                           user_property);
    case property_place::will: return of_message | property_bits(will_delay);
    case property_place::publish: return of_message | property_bits(topic_alias, subscription_id);
    case property_place::acknowledgement: return property_bits(reason_string, user_property);
    case property_place::subscribe: return property_bits(subscription_id, user_property);
    case property_place::disconnect:
      return property_bits(session_expiry, reason_string, server_reference, user_property);
    default: return property_bits(user_property);
  }
}

/// returns: false for a number outside its range.
bool read_property(property_id id, field_reader& fields, property_set& into) {
  using enum property_id;
  const auto text = [&] {
    const std::string_view value = fields.text();
    if (!is_valid_text(value)) into.error = "invalid utf8 or null character in a property";
    return value;
  };
  switch (id) {
    case payload_format: return into.payload_format.emplace(fields.byte()) <= 1;
    case subscription_id: return into.subscription_id.emplace(fields.variable_number()) != 0;
    case request_problem_information:
    case request_response_information: return fields.byte() <= 1;
    case message_expiry: into.message_expiry = fields.long_number(); break;
    case content_type: into.content_type = text(); break;
    case response_topic: into.response_topic = text(); break;
    case correlation_data: into.correlation_data = fields.text(); break;
    case session_expiry: into.session_expiry = fields.long_number(); break;
    case will_delay: into.will_delay = fields.long_number(); break;
    case receive_maximum: into.receive_maximum = fields.number(); break;
    case maximum_packet_size: into.maximum_packet_size = fields.long_number(); break;
    case topic_alias: into.topic_alias = fields.number(); break;
    case topic_alias_maximum: fields.number(); break;
    case authentication_data: fields.text(); break;
    case user_property: {
      const std::string_view name = text();
      into.user.emplace_back(name, text());
      break;
    }
    default: text();
  }
  return into.receive_maximum != 0 && into.maximum_packet_size != 0;
}

}  // namespace

property_set read_properties(std::string_view section, property_place place) {
  const auto violation = [](std::string_view text) {
    return property_set{.error = text, .error_code = reason_code::protocol_error};
  };
  property_set found;
  std::uint64_t seen = 0;
  for (field_reader fields(section); !fields.rest().empty() && found.error.empty();) {
    const auto id = static_cast<property_id>(fields.byte());
    if (id > property_id::maximum_packet_size ||
        (properties_allowed_at(place) & property_bits(id)) == 0)
      return {.error = "a property is unknown, or not allowed in this packet"};
    if (id != property_id::user_property && (seen & property_bits(id)) != 0)
      return violation("a property occurs twice");
    seen |= property_bits(id);
    const bool is_in_range = read_property(id, fields, found);
    if (fields.is_cut()) return {.error = "a property exceeds the property length"};
    if (!is_in_range) return violation("a property has an invalid value");
    if (found.user.size() > user_properties_max)
      return {.error = "more than 1024 user properties", .error_code = reason_code::quota_exceeded};
  }
  found.has_authentication_method = (seen & property_bits(property_id::authentication_method)) != 0;
  if ((seen & property_bits(property_id::authentication_data)) != 0 &&
      !found.has_authentication_method)
    return violation("authentication data without an authentication method");
  if (place == property_place::publish && found.subscription_id)
    return violation("a client cannot publish a subscription identifier");
  if (std::string subject;
      found.response_topic && !subject_of_topic(*found.response_topic, subject))
    return violation("the response topic is empty, or has a wildcard or a control character");
  return found;
}

}  // namespace wirebird::protocol::mqtt
