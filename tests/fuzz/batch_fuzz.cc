// Whatever the batch scanner accepts, the byte-wise parser has to read in the same way.
#include "tests/protocol/scanner_comparison.hh"

#include <cstdlib>

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace wirebird::protocol;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  constexpr limits narrow{.max_control_line = 24, .max_payload = 14};
  for (const sender from : {sender::client, sender::route, sender::leaf})
    if (!scan_beside_parser(from, text).agrees ||
        !scan_beside_parser(from, text, narrow, 64).agrees)
      std::abort();
  return 0;
}
