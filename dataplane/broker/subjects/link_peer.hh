#pragma once

#include "dataplane/accounts/account.hh"
#include "dataplane/base/check.hh"
#include "dataplane/broker/subjects/subscription.hh"
#include "dataplane/broker/types/link_class.hh"

#include <cstdint>
#include <cstring>
#include <memory>
#include <string>
#include <vector>

namespace wirebird::broker {

struct account_state;
struct link_output;

/// A holder of link interest (link_interest.hh) that gets each message at most once: a leaf node, a
/// gateway, one cluster of leaf nodes behind a route, or what a leaf node wants through one stream
/// import. Every worker knows those of all workers.
struct link_peer {
  std::uint64_t number = 0;  ///< unique in the process; see worker_of_peer()
  std::uint64_t link = 0;    ///< connection id
  link_class of = link_class::leaf;
  std::uint8_t worker = 0;
  bool is_here = true;       ///< its link is on this worker
  bool is_import = false;    ///< it stands for a stream import
  bool takes_text = false;   ///< a publisher's worker may write its messages in their final form
  bool is_shared = false;    ///< its interest is shared where shared_interest::covers() allows it
  bool is_wirebird = false;  ///< see protocol/route/wirebird_peer.hh
  bool knows_topology = false;  ///< likewise
  std::uint32_t region = 0;     ///< of a gateway: see search_place
  std::uint32_t rank = 0;       ///< of gateways, the lowest serves a queue group
  std::uint64_t origin = 0;     ///< see link_interest::origin_of()
  unsigned route = 0;           ///< for routed_leaf: number of the route
  std::string origin_name{};
  std::vector<subscription*> entries{};

  // Only if it is here.
  const link_output* output = nullptr;
  std::shared_ptr<const accounts::import_rule> rule{};  ///< with is_import, as the next
  account_state* importer = nullptr;
};

/// The number of a peer has its worker in the highest byte, so sorting groups peers by worker.
[[nodiscard]] constexpr unsigned worker_of_peer(std::uint64_t number) noexcept {
  return static_cast<unsigned>(number >> 56U);
}
/// returns: the number that stands for the clients of a worker. No link_peer has it.
[[nodiscard]] constexpr std::uint64_t clients_of_worker(unsigned worker) noexcept {
  return std::uint64_t{worker} << 56U;
}

/// requires: an entry of kind `link` that is not retired.
[[nodiscard]] inline link_peer& peer_of(const subscription& entry) noexcept {
  WIREBIRD_ASSERT(entry.kind == subscriber_kind::link);
  void* peer = nullptr;
  std::memcpy(&peer, entry.text().data(), sizeof peer);
  return *static_cast<link_peer*>(peer);
}

}  // namespace wirebird::broker
