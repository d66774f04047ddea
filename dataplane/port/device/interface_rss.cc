#include "dataplane/port/device/interface_rss.hh"

#include "dataplane/port/device/interface_facts.hh"

#include <algorithm>
#include <bit>
#include <cstring>
#include <span>

#include <linux/ethtool.h>

namespace wirebird::port {

rss_layout rss_of_interface(const std::string& name) {
  constexpr std::uint8_t toeplitz_function = 1;  // ETH_RSS_HASH_TOP, which Linux does not export
  constexpr std::uint32_t key_bytes_min = 40;
  constexpr std::size_t header_words = sizeof(ethtool_rxfh) / sizeof(std::uint32_t);
  ethtool_rxfh header{};
  header.cmd = ETHTOOL_GRSSH;
  if (!ask_ethtool(name, &header) || !std::has_single_bit(header.indir_size) ||
      header.key_size < key_bytes_min)
    return {};
  // The first answer has the sizes. The second has the table and then the key behind its header.
  const std::size_t entries = header.indir_size;
  const std::size_t key_bytes = header.key_size;
  std::vector<std::uint32_t> answer(header_words + entries + (key_bytes + 3) / 4);
  std::memcpy(answer.data(), &header, sizeof header);
  if (!ask_ethtool(name, answer.data())) return {};
  std::memcpy(&header, answer.data(), sizeof header);
  if (header.hfunc != toeplitz_function) return {};
  rss_layout layout;
  for (const std::uint32_t queue : std::span(answer).subspan(header_words, entries))
    layout.table.push_back(static_cast<std::uint16_t>(queue));
  std::memcpy(layout.key.data(), &answer[header_words + entries],
              std::min(key_bytes, layout.key.size()));
  return layout;
}

}  // namespace wirebird::port
