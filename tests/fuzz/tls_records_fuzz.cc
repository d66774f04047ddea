// A peer that has the keys of a TLS 1.3 connection, and sends any content in any pieces. Input: the
// role and the suite, then for each record how it travels and its bytes.
#include "tests/fuzz/input.hh"
#include "tests/tls/record_pair.hh"

#include <string>

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace wirebird;
  fuzz::input in(data, size);
  const std::uint8_t kind = in.u8();
  tls::lab::record_pair pair(kind % 2 == 0, static_cast<std::uint8_t>(1 + kind % 3));
  std::string said;
  bool is_intact = true;
  while (!in.empty()) {
    const std::uint8_t how = in.u8();
    std::string inner((how & 1) != 0 ? 16'380 : 0, 'x');
    inner += as_text(in.bytes(in.u8()));
    std::string record = pair.seal(inner);
    if ((how & 2) != 0) check(pair.peers_key.update());
    if ((how & 4) != 0) {
      record[in.u8() % record.size()] ^= 1;
      is_intact = false;
    }
    inner.resize(inner.find_last_not_of('\0') + 1);
    if (is_intact && inner.ends_with('\x17')) said += inner.substr(0, inner.size() - 1);

    pair.run_bytes = (1 + record.size() / 64) * (1U + how / 16U);
    const std::size_t room = (how & 8) != 0 ? pair.run_bytes : record.size();
    const std::size_t cut = in.u16() % record.size();
    static_cast<void>(pair.receive(record.substr(0, cut), room));
    const bool goes_on = pair.receive(record.substr(cut), room) == tls::outcome::needs_input;
    check(goes_on ? pair.text == said : said.starts_with(pair.text), "other text than was said");
    check(pair.sent.size() <= 1, "more output than one alert");
  }
  return 0;
}
