#pragma once

#include "dataplane/base/address.hh"
#include "dataplane/base/frame.hh"
#include "dataplane/base/random.hh"
#include "dataplane/base/timer_wheel.hh"
#include "dataplane/net/counters.hh"
#include "dataplane/net/limits.hh"
#include "dataplane/net/rate_limit.hh"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <vector>

namespace wirebird::net {

/// Why a neighbour is needed. Any host can provoke transient packets, such as SYN-ACKs and resets,
/// with any source address.
enum class neighbour_use : std::uint8_t { transient, connection };

/// What the neighbour table asks of its link.
class neighbour_output {
 public:
  /// Asks `wanted` for its address; `ask` is the broadcast address, or the one to confirm.
  virtual void request(const ip_address& wanted, const mac_address& ask) noexcept = 0;
  /// Sends an IP packet that has waited for its address.
  virtual void transmit(frame&& packet, const mac_address& to) noexcept = 0;
  /// Whether a request would leave space for the packet that is being sent.
  [[nodiscard]] virtual bool has_room_for_probe() const noexcept = 0;

 protected:
  ~neighbour_output() = default;
};

/// Which host has which Ethernet address, and the packets that wait to know (RFC 826, RFC
/// 1122 2.3.2).
///
///   (none) --resolve--> resolving --answer--> reachable --a minute old, used--> probing
///                           |3 requests           ^--------------answer------------|
///                           v                                                      |3 requests
///                      unreachable --3 s, resolve--> resolving               (none)
///
/// An entry in use is asked again by unicast once its answer is a minute old, and serves meanwhile;
/// one out of use just ages. The table grows on demand up to neighbours_max. Entries that
/// connections use are protected, and a full table evicts the oldest of the others, so a scan
/// displaces no neighbour in use. Owned by a link, on its worker. All calls take constant time.
class neighbours {
 public:
  /// All must outlive it. `random` seeds the hash, so that hosts cannot choose to collide.
  neighbours(neighbour_output&, timer_wheel&, random&, counters&);
  neighbours(const neighbours&) = delete;
  neighbours& operator=(const neighbours&) = delete;

  /// returns: the address to send to, or null when it must be resolved; valid until the next call.
  /// An old one is also asked to confirm itself.
  [[nodiscard]] const mac_address* find(const ip_address&, instant now,
                                        neighbour_use = neighbour_use::transient) noexcept;
  /// returns: until when the result of the last successful find() may be reused while version()
  /// stays the same.
  [[nodiscard]] instant found_valid_until() const noexcept { return found_valid_until_; }
  /// Grows whenever an address that a connection may have cached changes or is forgotten.
  [[nodiscard]] std::uint64_t version() const noexcept { return version_; }
  /// Keeps the packet until the address is known and asks for it. Drops and counts when too many
  /// wait (the oldest for this neighbour), the neighbour does not answer, or too many are asked
  /// for.
  void resolve(const ip_address&, frame&& packet, instant now,
               neighbour_use = neighbour_use::transient) noexcept;
  /// Asks a neighbour whose last answer or failure is older than `fresh_for`, although no packet is
  /// for it. returns: whether it answers; nothing while a request is open.
  [[nodiscard]] std::optional<bool> check_reachability(const ip_address&, duration fresh_for,
                                                       instant now) noexcept;

  /// A host says where it is: refreshes what is known of it and sends what waits (RFC 826's
  /// merge). returns: false when the host is unknown; nothing happened then.
  [[nodiscard]] bool update(const ip_address&, const mac_address&, instant now) noexcept;
  /// A request to us from an unknown host, which will soon be answered: remembers it, unless that
  /// would drop a waiting packet. requires: update() said false.
  void learn(const ip_address&, const mac_address&, instant now) noexcept;

  /// Limits this table to its share of neighbour_probes. requires: workers > 0.
  void share_probes_among(std::uint32_t workers) noexcept {
    probes_ = rate_limit({std::max(neighbour_probes.per_second / workers, 1U),
                          std::max(neighbour_probes.burst / workers, 1U)});
  }

  /// Entries of all states.
  [[nodiscard]] std::size_t size() const noexcept { return size_; }

  enum class state : std::uint8_t { unused, unreachable, resolving, probing, reachable };
  struct summary {
    ip_address address;
    neighbours::state state;
    mac_address mac;  ///< when reachable or probing
    instant since;    ///< of the last answer, or of giving up; not valid while resolving
  };
  /// An entry stays in its place, and the number of places never falls.
  [[nodiscard]] std::size_t places() const noexcept { return entries_.size(); }
  [[nodiscard]] summary summary_at(std::size_t place) const noexcept {
    const neighbour& entry = entries_[place];
    return {entry.address, entry.state, entry.mac, entry.since};
  }

 private:
  using index = std::uint16_t;
  static constexpr index none = 0xffff;
  static_assert(neighbours_max < none && waiting_frames_max < none);

  struct list_tag;
  struct neighbour final : timer, list_hook<list_tag> {
    void on_timer(instant now) override { table->on_deadline(*this, now); }

    neighbours* table = nullptr;
    ip_address address;
    index place = none;  ///< in entries_
    bool is_protected = false;
    neighbour_use resolved_for = neighbour_use::transient;
    neighbours::state state = state::unused;
    std::uint8_t requests = 0;   ///< sent without an answer
    mac_address mac;             ///< when reachable or probing
    index first_waiting = none;  ///< a queue in waiting_
    index last_waiting = none;
    std::uint16_t waiting = 0;      ///< packets in it
    instant since{};                ///< of the last answer, or of giving up
    instant used = instant::min();  ///< by a connection
  };
  using list = intrusive_list<neighbour, list_tag>;
  struct waiting_packet {
    frame packet;
    index next = none;
  };

  [[nodiscard]] neighbour* lookup(const ip_address&) noexcept;
  [[nodiscard]] std::size_t slot_of(const ip_address&) const noexcept;
  [[nodiscard]] neighbour& insert(const ip_address&) noexcept;
  void remove(neighbour&) noexcept;
  void unindex(const neighbour&) noexcept;

  static void move_to_back(list&, neighbour&) noexcept;
  void protect(neighbour&, instant now) noexcept;
  [[nodiscard]] rate_limit& resolutions_for(neighbour_use use) noexcept {
    return use == neighbour_use::connection ? connection_resolutions_ : transient_resolutions_;
  }

  void start_resolving(neighbour&, neighbour_use, instant now) noexcept;
  void ask(neighbour&, const mac_address&, instant now) noexcept;
  void confirm(neighbour&, const mac_address&, instant now) noexcept;
  void on_deadline(neighbour&, instant now) noexcept;

  void enqueue(neighbour&, frame&& packet, neighbour_use) noexcept;
  [[nodiscard]] frame dequeue(neighbour&) noexcept;
  void drop_waiting(neighbour&, counter& reason) noexcept;

  static constexpr unsigned slot_bits = 16;
  static constexpr std::size_t slots = std::size_t{1} << slot_bits;
  static_assert(slots >= 2 * neighbours_max, "an open-addressed table wants to be half empty");

  neighbour_output& output_;
  timer_wheel& timers_;
  counters& counts_;
  std::array<std::uint64_t, 4> factors_;  ///< of the hash, one for each word of an address
  rate_limit transient_resolutions_{arp_resolutions};
  rate_limit connection_resolutions_{arp_resolutions};
  rate_limit probes_{neighbour_probes};
  std::vector<index> slots_;       ///< linear probing without tombstones
  std::deque<neighbour> entries_;  ///< each is in one of the three lists
  list free_;
  list evictable_;  ///< the oldest first
  list protected_;  ///< the least recently used first
  std::size_t size_ = 0;
  std::size_t protected_count_ = 0;
  std::vector<waiting_packet> waiting_;
  index free_waiting_ = 0;  ///< unused places of waiting_, linked by next
  std::size_t waiting_count_ = 0;
  std::uint64_t version_ = 0;
  instant found_valid_until_{};
};

}  // namespace wirebird::net
