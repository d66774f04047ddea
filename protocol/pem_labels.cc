#include "protocol/pem_labels.hh"

#include "protocol/base64.hh"

#include <cstddef>
#include <optional>
#include <string_view>

namespace wirebird::protocol {

namespace {

constexpr std::string_view pkcs8_label = "PRIVATE KEY";
constexpr std::string_view pkcs1_label = "RSA PRIVATE KEY";
constexpr std::string_view sec1_label = "EC PRIVATE KEY";

/// Each format is a DER sequence that begins with a version. The type of the next element differs.
std::optional<std::string_view> label_of_key(std::string base64) {
  constexpr char integer = 0x02;
  constexpr char octet_string = 0x04;
  constexpr char sequence = 0x30;
  constexpr std::size_t long_length = 0x80;  // plus the number of bytes that hold the length
  constexpr std::size_t version_bytes = 3;
  std::erase_if(base64, [](char each) { return static_cast<unsigned char>(each) <= ' '; });
  const std::string der = from_base64(base64);
  if (der.size() < 2 || der[0] != sequence) return std::nullopt;
  const std::size_t length = static_cast<unsigned char>(der[1]);
  const std::size_t version = 2 + (length > long_length ? length - long_length : 0);
  if (version + version_bytes >= der.size() || der[version] != integer) return std::nullopt;
  switch (der[version + version_bytes]) {
    case sequence: return pkcs8_label;
    case integer: return pkcs1_label;
    case octet_string: return sec1_label;
    default: return std::nullopt;
  }
}

std::string pem_boundary(const char* word, std::string_view label) {
  return std::string("-----").append(word).append(" ").append(label).append("-----");
}

}  // namespace

std::string with_correct_key_labels(std::string pem) {
  for (const std::string_view written : {pkcs8_label, pkcs1_label, sec1_label}) {
    const std::string begin = pem_boundary("BEGIN", written);
    const std::string end = pem_boundary("END", written);
    for (std::size_t first = pem.find(begin); first != std::string::npos;) {
      const std::size_t body = first + begin.size();
      const std::size_t last = pem.find(end, body);
      if (last == std::string::npos) break;
      const std::string_view label = label_of_key(pem.substr(body, last - body)).value_or(written);
      pem.replace(last, end.size(), pem_boundary("END", label));
      pem.replace(first, begin.size(), pem_boundary("BEGIN", label));
      first = pem.find(begin, last);
    }
  }
  return pem;
}

}  // namespace wirebird::protocol
