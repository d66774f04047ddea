#include "protocol/base64.hh"

#include <algorithm>
#include <cstddef>

// libsodium's functions take constant time, and are too slow for the properties of MQTT messages.
#include <openssl/evp.h>

namespace wirebird::protocol {

std::string to_base64(std::string_view bytes) {
  std::string text((bytes.size() + 2) / 3 * 4, '\0');
  EVP_EncodeBlock(reinterpret_cast<unsigned char*>(text.data()),
                  reinterpret_cast<const unsigned char*>(bytes.data()),
                  static_cast<int>(bytes.size()));
  return text;
}

std::optional<std::string> from_base64(std::string_view text, base64_alphabet alphabet) {
  // OpenSSL reads only whole groups of the standard alphabet, and takes any `=` for an `A`.
  std::string letters(text.substr(0, text.find_last_not_of('=') + 1));
  if (letters.size() % 4 == 1 || letters.contains('=')) return std::nullopt;
  if (alphabet == base64_alphabet::url) {
    if (letters.contains('+') || letters.contains('/')) return std::nullopt;
    std::ranges::replace(letters, '-', '+');
    std::ranges::replace(letters, '_', '/');
  }
  const std::size_t size = letters.size() * 3 / 4;
  letters.resize((letters.size() + 3) / 4 * 4, 'A');
  std::string bytes(letters.size() / 4 * 3, '\0');
  if (EVP_DecodeBlock(reinterpret_cast<unsigned char*>(bytes.data()),
                      reinterpret_cast<const unsigned char*>(letters.data()),
                      static_cast<int>(letters.size())) != std::ssize(bytes))
    return std::nullopt;
  bytes.resize(size);
  return bytes;
}

}  // namespace wirebird::protocol
