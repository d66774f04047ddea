#pragma once

#include "dataplane/base/address.hh"
#include "dataplane/base/bytes.hh"
#include "dataplane/steering/toeplitz.hh"

#include <cstdint>
#include <utility>
#include <vector>

namespace wirebird::steering {

/// Which workers get a received frame.
struct direction {
  enum class kind : std::uint8_t {
    here,      ///< the worker that has received it
    worker,    ///< the one that has the connection
    everyone,  ///< tells all of them where a neighbour is
  };
  kind to = kind::here;
  unsigned worker = 0;
};

/// Which worker has a connection: a hash of its 4-tuple says so, everywhere and for ever, so
/// nothing is shared and any worker can tell for any frame. The same hash as the card's, where it
/// has one. Immutable: any thread.
class flow_director {
 public:
  /// Entries of the table that turns hashes into workers, where no card has one.
  static constexpr unsigned entries_default = 128;
  /// The worker that gets all fragments: it always has a queue, and so a lane to every other.
  static constexpr unsigned reassembler = 0;

  /// `ours`: our addresses. `entries`: of the card's table (a power of two), filled as ours is:
  /// entry i is for worker i modulo `workers`.
  flow_director(const toeplitz::key& key, std::vector<ip_address> ours, unsigned workers,
                unsigned entries = entries_default);
  /// `table`: the worker for each value of the hash's low bits; its size is a power of two.
  flow_director(const toeplitz::key& key, std::vector<ip_address> ours,
                std::vector<std::uint16_t> table) noexcept
      : hash_(key), ours_(std::move(ours)), table_(std::move(table)) {}

  /// Whether it selects exactly these workers, and each of them finds a local port in the range to
  /// dial from. A key or a table that we have not chosen may fail this.
  [[nodiscard]] bool serves(unsigned workers, std::uint16_t first_port, unsigned ports) const;

  [[nodiscard]] unsigned worker_of(const endpoint& remote, const endpoint& local) const noexcept;
  /// Of a whole Ethernet frame. TCP goes to its connection's worker; so does an ICMP error, by the
  /// segment that it quotes. ARP and neighbour discovery that concern us are for all workers. What
  /// cannot be read, or is not for us, is dropped with a counted reason wherever it is. Constant
  /// time.
  [[nodiscard]] direction of(byte_view frame) const noexcept;

 private:
  [[nodiscard]] direction of_arp(byte_view packet) const noexcept;
  [[nodiscard]] direction of_ipv4(byte_view packet) const noexcept;
  [[nodiscard]] direction of_ipv6(byte_view packet) const noexcept;
  [[nodiscard]] direction of_tcp(const ip_address& from, const ip_address& to,
                                 byte_view segment) const noexcept;
  [[nodiscard]] bool is_ours(const ip_address&) const noexcept;

  toeplitz hash_;
  std::vector<ip_address> ours_;
  std::vector<std::uint16_t> table_;
};

}  // namespace wirebird::steering
