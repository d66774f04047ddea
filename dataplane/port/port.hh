#pragma once

#include "dataplane/base/arena.hh"
#include "dataplane/base/packet_queue.hh"
#include "dataplane/base/result.hh"
#include "dataplane/port/counters.hh"
#include "dataplane/port/host/port_set.hh"
#include "dataplane/port/nic_health.hh"
#include "dataplane/port/nic_spec.hh"
#include "dataplane/port/own_traffic.hh"
#include "dataplane/port/rss.hh"

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace wirebird::port {

struct port_options {
  nic_spec nic;
  own_traffic ours;  ///< on devices that the kernel uses, too: AF_XDP, or PCI with `host=`
  /// Each has frames of its own; the first ones, as many as the device can have queues, a queue
  /// pair.
  unsigned workers = 1;
  unsigned first_worker = 0;  ///< its number in the process; the port counts its workers from 0
  std::vector<int> nodes;     ///< of each worker, where its frames shall lie; -1 or none: anywhere
  /// Of each worker, for the payload of large segments; none: received payload stays in frames.
  /// Only a worker's own thread uses its arena.
  std::vector<arena*> memories;
  rss_key key{};  ///< for devices that spread flows by a hash
  /// Takes the checksums of received packets for good without looking: for a peer that shares this
  /// machine and leaves them to a card that is not there.
  bool trust_receive_checksums = false;
  bool no_huge = false;  ///< ordinary pages even where huge ones are free
  /// Limit of frames that one worker holds; of jumbo frames down to half as many.
  std::size_t frames_per_queue = 0;
  bool debug_log = false;                                   ///< DPDK's own log to stderr
  std::string (*debug_format)(std::string_view) = nullptr;  ///< of those lines; null: unchanged
  std::function<void(std::string_view)> on_critical{};      ///< see eal_log::critical_sink
};

/// A port that this process owns: one device and a queue pair per worker. Opened on the
/// main thread before the workers start, ended there after they have; all in one call, because
/// DPDK cannot be started twice. Nothing of this room runs before open(), so children forked
/// before are free of it.
class port {
 public:
  /// Takes all memory and creates the device; a tenth to half of a second. Errors are the
  /// operator's to settle: no such device, no rights, in use by another, too little memory.
  [[nodiscard]] static result<std::unique_ptr<port>> open(const port_options&);
  /// The same for several devices. They must agree on `no_huge` and on the log.
  [[nodiscard]] static result<std::vector<std::unique_ptr<port>>> open_all(
      std::span<const port_options>);
  ~port();
  port(const port&) = delete;
  port& operator=(const port&) = delete;

  /// Opens the interface of `host=`. open() does so itself unless the address is leased. Call it
  /// before the workers take their queues. returns: why not, or an empty text.
  [[nodiscard]] std::string share_with_host(const std::string& interface, std::uint32_t mtu,
                                            const own_traffic&);
  /// As host_interface::limit_mtu(). Main thread, regularly.
  [[nodiscard]] std::string limit_host_mtu();

  [[nodiscard]] unsigned queues() const noexcept;
  /// requires: index < workers. The queue is for one worker, and without a device's queue from
  /// queues() on; its frames must be back before the port ends.
  [[nodiscard]] packet_queue& queue(unsigned index) noexcept;
  /// Lets the device send from the worker's arena without a copy, if it can. Call it before the
  /// worker starts, on its NUMA node; the worker ends with packet_queue::give_back().
  /// returns: one sentence if a NIC with TSO needs copies of payloads; else empty.
  [[nodiscard]] std::string map_arena(unsigned worker);
  [[nodiscard]] const counters& counts(unsigned index) const noexcept;
  /// With a shared address: from now on these TCP ports are ours. Main thread.
  /// A device that refuses has a fault(). requires: first <= last.
  void take_ports(std::uint16_t first, std::uint16_t last);
  /// returns: the set by which the XDP program or the workers tell our packets from the kernel's;
  /// nothing for a device that does so by flow rules, or not at all. lifetime: that of the port.
  [[nodiscard]] std::optional<port_set> shared_ports() const noexcept;
  /// Main thread; asks the driver.
  [[nodiscard]] device_losses losses() const;
  /// Brings the first queue's counters of losses up to date. Main thread, every now and then.
  void count_losses();

  /// Readable when is_gone() may have news; for poll(). -1: ask every now and then.
  [[nodiscard]] int device_descriptor() const noexcept;
  /// Main thread. returns: whether the device is gone for good: deleted, moved to another network
  /// namespace, or taken out of the machine. Then no packet comes or goes any more, and the port
  /// has to end. A link that is down is no such case.
  [[nodiscard]] bool is_gone() noexcept;
  /// Main thread. returns: one sentence if the port has to end, because the device is gone or no
  /// longer works; else an empty text.
  [[nodiscard]] std::string fault();
  /// Grows with each event of the driver, such as a link change; health() is then worth a call.
  [[nodiscard]] std::uint64_t event_count() const noexcept;
  /// Main thread, at least once a second: it also runs the driver's watchdog and ours.
  [[nodiscard]] nic_health health(instant);
  /// The driver's extended statistics. Main thread; the device may take milliseconds to answer.
  [[nodiscard]] std::vector<nic_statistic> statistics() const;

  [[nodiscard]] const std::string& device_name() const noexcept;
  /// How the device spreads connections over the workers, as far as that can be read.
  [[nodiscard]] const rss_layout& rss() const noexcept;
  /// Sets the queue of each entry. Main thread. requires: rss().is_writable. returns: whether the
  /// device has accepted the table.
  [[nodiscard]] bool set_rss_table(std::span<const std::uint16_t> queues);
  /// How packets get here, with MTU and granted offloads, for the log.
  [[nodiscard]] const std::string& path() const noexcept;
  /// One sentence when huge pages were wanted and ordinary ones are used; else empty.
  [[nodiscard]] const std::string& memory_notice() const noexcept;
  /// Something else that the operator should know although all is well; else empty.
  [[nodiscard]] const std::string& device_notice() const noexcept;

 private:
  struct parts;
  explicit port(std::unique_ptr<parts>) noexcept;
  // The steps of open(). returns: why not, or an empty text.
  /// Makes sure that the device can be had, and is ours alone.
  [[nodiscard]] static std::string claim(const port_options&, parts&);
  [[nodiscard]] static std::string attach_device(const port_options&, parts&);
  [[nodiscard]] static std::string make_pools(const port_options&, std::uint32_t mtu, parts&);
  static result<> make_all_pools(std::span<const port_options>,
                                 std::span<const std::unique_ptr<parts>> attached);
  [[nodiscard]] static std::string open_device(const port_options&, parts&);
  [[nodiscard]] static result<std::unique_ptr<port>> start(const port_options&,
                                                           std::unique_ptr<parts>);
  /// Does the work of map_arena(); the error is its notice.
  result<> lend_arena(unsigned worker);

  std::unique_ptr<parts> parts_;
};

}  // namespace wirebird::port
