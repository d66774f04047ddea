#include "dataplane/auth/mqtt_rates.hh"
#include "dataplane/relay/mqtt_scanner.hh"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <string>

namespace {

using wirebird::relay::mqtt_scanner;

struct mqtt_findings {
  std::size_t messages = 0;
  std::size_t payload_bytes = 0;
  std::string user;
  bool has_failed = false;
  [[nodiscard]] bool operator==(const mqtt_findings&) const = default;
};

mqtt_findings scan_mqtt(wirebird::byte_view rest, std::size_t piece_bytes) {
  mqtt_scanner scanner;
  mqtt_findings found;
  while (!rest.empty()) {
    const wirebird::byte_view piece = rest.first(std::min(rest.size(), piece_bytes));
    const mqtt_scanner::content next = scanner.classify(piece.front());
    const std::size_t count = scanner.read(piece);
    if (count == 0 || count > piece.size()) std::abort();
    if (next == mqtt_scanner::content::publish_start) ++found.messages;
    if (next == mqtt_scanner::content::payload) found.payload_bytes += count;
    rest = rest.subspan(count);
  }
  found.user = scanner.user();
  found.has_failed = scanner.has_failed();
  return found;
}

}  // namespace

// The scanner always advances, and finds the same however the stream is split.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  if (size == 0) return 0;
  const wirebird::byte_view stream(data + 1, size - 1);
  const mqtt_findings whole = scan_mqtt(stream, size);
  if (whole != scan_mqtt(stream, data[0] % 32 + 1U)) std::abort();
  if (whole.user.size() > wirebird::auth::mqtt_rates::name_bytes_max) std::abort();
  return 0;
}
