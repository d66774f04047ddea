#pragma once

#include "dataplane/broker/message/publication.hh"

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace wirebird::broker {

/// returns: the header block of the first message. The block lies in the message, or in `buffer` if
/// the message is stored in pieces.
[[nodiscard]] std::string_view headers_of(const publication&, std::string& buffer);
/// The same for the payload that follows the headers.
[[nodiscard]] std::string_view payload_of(const publication&, std::string& buffer);

/// Makes a message with another subject, reply subject or header block. Like received bytes, the
/// result is valid only until the next call. The functions return nothing if the subject is empty,
/// if the control line is too long, or if the arena has no room for a large message.
class message_builder {
 public:
  explicit message_builder(stored_message_pool& messages) noexcept : messages_(messages) {}

  /// The result has all messages of `source`, and refers to their bodies.
  [[nodiscard]] std::optional<publication> rename(const publication& source,
                                                  std::string_view subject, std::string_view reply);
  /// The result has a copy of the payload of the first message.
  [[nodiscard]] std::optional<publication> rebuild(const publication& source,
                                                   std::string_view subject, std::string_view reply,
                                                   std::string_view headers);
  [[nodiscard]] std::optional<publication> with_headers(const publication& source,
                                                        std::string_view headers) {
    std::optional<publication> rebuilt =
        rebuild(source, source.item.subject, source.item.reply, headers);
    if (rebuilt) rebuilt->hash = source.hash;
    return rebuilt;
  }
  /// Makes a message that the server itself publishes.
  [[nodiscard]] std::optional<publication> make(std::string_view subject, std::string_view payload);

 private:
  /// Copies the names to `text_`, and leaves room for `more` bytes at `end_`.
  [[nodiscard]] bool set_names(publication&, std::string_view subject, std::string_view reply,
                               std::size_t more);
  [[nodiscard]] bool begin(publication&, std::string_view subject, std::string_view reply,
                           std::size_t header_size, std::size_t total_size);
  [[nodiscard]] bool append(publication&, std::string_view content);
  void finish(publication&) noexcept;

  stored_message_pool& messages_;
  std::vector<char> text_;
  char* end_ = nullptr;  ///< of the used part of `text_`
};

}  // namespace wirebird::broker
