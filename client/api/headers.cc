// The functions of wirebird.h for header blocks.
#include "protocol/headers.hh"

#include "client/api/client_arguments.hh"
#include "client/jetstream/replies.hh"

using wirebird::client::bytes_of;

namespace {

std::string_view headers_of(const wirebird_message* message) noexcept {
  if (message == nullptr || message->headers.data == nullptr) return {};
  return {message->headers.data, message->headers.size};
}

}  // namespace

int wirebird_message_status(const wirebird_message* message) {
  return wirebird::client::status_in(headers_of(message));
}

wirebird_bytes wirebird_message_status_text(const wirebird_message* message) {
  return bytes_of(wirebird::protocol::headers(headers_of(message)).description());
}

size_t wirebird_list_headers(const wirebird_message* message, wirebird_header_field* fields,
                             size_t capacity) {
  std::size_t count = 0;
  for (const auto& [name, value] : wirebird::protocol::headers(headers_of(message))) {
    if (fields != nullptr && count < capacity) fields[count] = {bytes_of(name), bytes_of(value)};
    ++count;
  }
  return count;
}

wirebird_bytes wirebird_header(const wirebird_message* message, const char* name) {
  if (name == nullptr) return {};
  return bytes_of(wirebird::client::header_in(headers_of(message), name));
}

wirebird_status wirebird_add_header(char* buffer, size_t capacity, size_t* size, const char* name,
                                    const char* value) {
  constexpr std::string_view version_line = "NATS/1.0\r\n", colon = ": ", block_end = "\r\n\r\n";
  if (buffer == nullptr || size == nullptr || name == nullptr || value == nullptr)
    return WIREBIRD_INVALID;
  const std::string_view key = name, text = value, block(buffer, *size);
  if (key.empty() || !wirebird::client::is_one_word(key) || key.find(':') != key.npos ||
      text.find_first_of("\r\n") != text.npos)
    return WIREBIRD_INVALID;
  if (block.size() > capacity || !(block.empty() || block.ends_with(block_end)))
    return WIREBIRD_INVALID;
  std::size_t end = block.empty() ? version_line.size() : block.size() - 2;
  if (end + key.size() + colon.size() + text.size() + block_end.size() > capacity)
    return WIREBIRD_FULL;
  if (block.empty()) version_line.copy(buffer, end);
  for (const std::string_view part : {key, colon, text, block_end})
    end += part.copy(buffer + end, part.size());
  *size = end;
  return WIREBIRD_OK;
}
