#include "tests/tcp/dialogue.hh"

#include <string>

namespace wirebird::tcp {
namespace {

class growing_windows : public dialogue {
 protected:
  /// A new peer sends 200 kB in each round trip of 50 ms. returns: its window then, in KiB.
  std::uint32_t upload_from(std::uint16_t source_port) {
    peer_.port = source_port;
    send({.flags = "S", .ws = 7});
    for (std::uint32_t sent = 0; sent < upload_bytes; sent += 2000) {
      if (sent % 200'000 == 0) clock_.advance(50ms);
      if (sent == 0) send({.seq = 1, .ack = 1});
      send({.seq = 1 + sent, .ack = 1, .text = std::string(2000, 'x')});
    }
    const std::uint32_t window = said.back().win.value() / 8;
    said.clear();
    return window;
  }
  static constexpr std::uint32_t upload_bytes = 400'000;
};

// The budget is 1 MiB here, and each byte of growth may pin two.
TEST_F(growing_windows, share_one_budget_and_give_their_part_back) {
  EXPECT_EQ(upload_from(1001), 512U);
  EXPECT_EQ(upload_from(1002), 512U);
  EXPECT_EQ(upload_from(1003), 256U);
  send_from(1001, {.flags = "R", .seq = 1 + upload_bytes});
  EXPECT_EQ(upload_from(1004), 512U);
}

}  // namespace
}  // namespace wirebird::tcp
