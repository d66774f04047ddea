#include "dataplane/port/vhost/device_setup.hh"

#include <algorithm>
#include <bit>
#include <cstring>
#include <string>

#include <fcntl.h>
#include <sys/eventfd.h>
#include <sys/mman.h>

namespace wirebird::port::vhost {

namespace {

// The feature bits of virtio 1.1, sections 5.1.3 and 6.
constexpr std::uint64_t checksum_features = 1U << 0 | 1U << 1;
constexpr std::uint64_t lro_features = 1U << 7 | 1U << 8;
constexpr std::uint64_t tso_features = 1U << 11 | 1U << 12;
constexpr std::uint64_t merged_buffers_feature = 1U << 15;
constexpr std::uint64_t queues_feature = 1U << 22;
constexpr std::uint64_t protocol_feature = 1U << 30;
constexpr std::uint64_t version_1_feature = std::uint64_t{1} << 32;
/// Packed rings do not show where a back end has stopped. With indirect descriptors, a ring could
/// hold more frames than it has entries.
constexpr std::uint64_t usable_features = checksum_features | lro_features | tso_features |
                                          merged_buffers_feature | queues_feature |
                                          protocol_feature | version_1_feature;
constexpr std::uint64_t queues_protocol_feature = 1;

/// A used ring begins with its flags and its index.
std::uint64_t used_index_at(std::uint64_t address) {
  return __atomic_load_n(std::bit_cast<const std::uint16_t*>(address) + 1, __ATOMIC_ACQUIRE);
}

}  // namespace

result<std::uint64_t> negotiate(channel& peer, unsigned queue_pairs) {
  std::uint64_t features = peer.ask(request::get_features) & usable_features;
  std::uint64_t pairs = 1;
  if ((features & protocol_feature) != 0) {
    const std::uint64_t agreed = peer.ask(request::get_protocol_features) & queues_protocol_feature;
    peer.send(request::set_protocol_features, agreed);
    if (agreed != 0 && (features & queues_feature) != 0) pairs = peer.ask(request::get_queue_num);
  }
  peer.send(request::set_owner, std::span<const std::uint64_t>());
  if (!peer) return std::unexpected("the peer does not answer as a vhost-user back end");
  if (pairs < queue_pairs)
    return std::unexpected("the peer allows at most queues=" + std::to_string(pairs));
  if ((features & merged_buffers_feature) == 0) features &= ~lro_features;
  return features;
}

void device_setup::serve(message asked, channel& driver, std::uint64_t features) {
  const std::uint64_t first = asked.words[0];
  ring ignored;
  ring& named = (first & 0xff) < rings_.size() ? rings_[first & 0xff] : ignored;
  const auto file = [&asked] {
    return asked.files.empty() ? owned_descriptor() : std::move(asked.files.front());
  };
  switch (asked.kind) {
    case request::get_features: driver.reply(asked.kind, features & ~protocol_feature); break;
    case request::get_vring_base: driver.reply(asked.kind, first); break;
    case request::set_features: features_ = first; break;
    case request::set_vring_num: named.index_and_size = first; break;
    case request::set_vring_kick: named.kick = file(); break;
    case request::set_vring_call: named.call = file(); break;
    case request::set_vring_addr:
      std::copy_n(asked.words.begin(), named.addresses.size(), named.addresses.begin());
      break;
    case request::set_mem_table:
      driver_memory_.clear();
      for (const std::uint64_t* at = &asked.words[1]; owned_descriptor & each : asked.files) {
        driver_memory_.push_back({{at[0], at[1], at[2], at[3]}, std::move(each)});
        at += 4;
      }
      break;
    default: break;
  }
}

result<> device_setup::share(mutable_bytes memory) {
  // One region is left for DPDK's memory to grow.
  if (driver_memory_.size() + arenas_.size() + 1 >= regions_max)
    return std::unexpected("vhost-user has too few memory regions for all queues");
  owned_descriptor file(memfd_create("wirebird-arena", MFD_CLOEXEC | MFD_ALLOW_SEALING));
  if (!file || ftruncate(file.get(), static_cast<off_t>(memory.size())) != 0 ||
      fcntl(file.get(), F_ADD_SEALS, F_SEAL_SHRINK | F_SEAL_GROW | F_SEAL_SEAL) != 0 ||
      mmap(memory.data(), memory.size(), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_FIXED, file.get(),
           0) == MAP_FAILED)
    return std::unexpected(std::string("the memory cannot be shared: ") + std::strerror(errno));
  madvise(memory.data(), memory.size(), MADV_DONTFORK);
  const auto address = reinterpret_cast<std::uintptr_t>(memory.data());
  arenas_.push_back({{address, memory.size(), address, 0}, std::move(file)});
  return {};
}

const std::uint16_t* device_setup::sent_index(unsigned queue) const {
  const std::uint64_t used_ring = rings_.at(2 * queue + 1).addresses[2];
  return used_ring == 0 ? nullptr : std::bit_cast<const std::uint16_t*>(used_ring) + 1;
}

void device_setup::send_memory(channel& peer) const {
  std::vector<std::uint64_t> words(1);
  std::vector<int> files;
  for (const std::vector<region>* const part : {&arenas_, &driver_memory_})
    for (const region& each : *part) {
      if (files.size() == regions_max) break;
      for (const std::uint64_t word : each.words) words.push_back(word);
      files.push_back(each.file.get());
    }
  words[0] = files.size();
  peer.send(request::set_mem_table, words, files);
}

result<> device_setup::replay(channel& peer, std::uint64_t features) const {
  if ((features_ & ~features) != 0)
    return std::unexpected(
        "the peer lacks features that its predecessor had, such as TSO: enable them, or restart "
        "the server");
  if (!std::ranges::all_of(rings_, [](const ring& each) { return bool(each.kick); }))
    return std::unexpected("the virtio driver has not set up its rings");
  for (std::uint64_t i = 0; i < rings_.size(); ++i)
    peer.send(request::set_vring_call, i, std::array{rings_[i].call.get()});
  peer.send(request::set_features, features_ | (features & protocol_feature));
  send_memory(peer);
  for (std::uint64_t i = 0; i < rings_.size(); ++i) {
    const ring& each = rings_[i];
    peer.send(request::set_vring_num, each.index_and_size);
    // Switches complete buffers in order, so at worst some packets are sent twice.
    peer.send(request::set_vring_base, i | used_index_at(each.addresses[2]) << 32);
    peer.send(request::set_vring_addr, each.addresses);
    peer.send(request::set_vring_kick, i, std::array{each.kick.get()});
  }
  for (std::uint64_t i = 0; (features & protocol_feature) != 0 && i < rings_.size(); ++i)
    peer.send(request::set_vring_enable, i | std::uint64_t{1} << 32);
  peer.ask(request::get_features);  // the reply confirms all of the above
  if (!peer) return std::unexpected("the peer has closed the connection during its set-up");
  for (const ring& each : rings_) eventfd_write(each.kick.get(), 1);
  return {};
}

void device_setup::stop(channel& peer) const {
  for (std::uint64_t i = 0; i < rings_.size(); ++i) peer.ask(request::get_vring_base, {&i, 1});
}

}  // namespace wirebird::port::vhost
