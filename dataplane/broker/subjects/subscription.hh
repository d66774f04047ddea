#pragma once

#include "dataplane/broker/copies/queue_kind.hh"
#include "dataplane/broker/subjects/group_policy.hh"
#include "dataplane/broker/subjects/pointer_list.hh"
#include "dataplane/broker/subjects/route_set.hh"
#include "dataplane/broker/subjects/text_tail.hh"

#include <cstdint>
#include <string_view>

namespace wirebird::broker {

class reader_set;
class subscriber;
struct queue_group;
struct trie_node;

/// What a subscription belongs to: a client, a route, or another worker, which serves the members
/// itself.
enum class subscriber_kind : std::uint8_t {
  client,
  route,   ///< a peer in the cluster, on a route of any worker
  worker,  ///< the clients of another worker
  link,    ///< a peer of link_interest.hh, on any worker
};

/// All subscriptions with one subject, which is its text: the leaf of both halves of the subject
/// table. Exists while it has a subscription, here or on another worker.
struct subject_entry final : with_text<subject_entry> {
  std::uint32_t filtered : 27 = 0;  ///< of `plain` and `sets`
  /// The binary logarithm of the most plain subscriptions on one other worker; 0 if they are few.
  std::uint32_t remote_width_log : 5 = 0;
  pointer_list<struct subscription> plain;
  pointer_list<queue_group> groups;
  reader_set* sets = nullptr;           ///< the first of those with further plain subscriptions
  std::uint64_t hash = 0;               ///< if literal: of the plain subject and the account
  std::uint64_t workers = 0;            ///< others with plain subscriptions, a bit each
  std::uint64_t filtering_workers = 0;  ///< those of them that may refuse a message
  route_set routes;                     ///< whose peers have plain subscriptions
  trie_node* place = nullptr;           ///< in the trie; null: literal, found by hash
  [[nodiscard]] bool empty() const noexcept {
    return plain.empty() && sets == nullptr && groups.empty() && workers == 0 && routes.empty();
  }
};

/// The members with one queue name, which is its text, at one subject. The group with an empty name
/// holds plain link interest.
struct queue_group final : with_text<queue_group> {
  std::uint32_t filtered : 27 = 0;  ///< of `members`
  queue_kind kind : 2 = queue_kind::ordinary;
  subject_entry* subject = nullptr;
  pointer_list<subscription> members;  ///< of this worker
  pointer_list<subscription> remotes;  ///< one for each route, or other worker, with members
  std::uint64_t hash = 0;              ///< of name and subject
  std::uint32_t position = 0;          ///< in subject->groups
  std::uint32_t standby = 0;           ///< of `members`
  std::uint32_t version = 0;           ///< changes with the members and their weights
  group_policy policy;
};

/// One SUB; its text is the sid. The session makes it, the subject table has it until it is
/// retired, and it is freed when no fan-out can list it any more. One cache line with a short sid.
struct subscription final : with_text<subscription> {
  bool has_shadows : 1 = false;
  bool is_offered : 1 = false;  ///< this and the next two are the values of delivery_hook
  bool is_encoded : 1 = false;
  bool is_withheld : 1 = false;
  bool is_sampled : 1 = false;  ///< the response_sampler knows it
  subscriber_kind kind = subscriber_kind::client;
  std::uint16_t number = 0;          ///< of the worker or the route that it stands for
  subscriber* owner = nullptr;       ///< not to be followed once retired
  subject_entry* subject = nullptr;  ///< null when not in the table
  queue_group* group = nullptr;      ///< null: plain
  std::uint64_t delivered = 0;       ///< messages since SUB
  std::uint32_t max = 0;             ///< of `delivered`, set by UNSUB; 0: none
  std::uint32_t position = 0;        ///< in its list in the table
  std::uint32_t weight = 1;          ///< members it stands for
  // Each of these four flags keeps it off the paths that write MSG without a check.
  bool filtered = false;  ///< a message that matches may be refused
  bool retired = false;   ///< no longer in the table; fan-outs that list it skip it
  /// It stands for an importer's subscription in the exporter's account (shadow.hh).
  bool is_shadow = false;
  bool is_mqtt = false;  ///< its owner gets PUBLISH packets
  [[nodiscard]] std::string_view sid() const noexcept { return text(); }
  /// Before the next one is timed. A client's subscription has no other use for `number`.
  [[nodiscard]] std::uint16_t& requests_to_skip() noexcept { return number; }
  /// A queue member on standby is not announced, and gets only what no other member can take.
  [[nodiscard]] bool is_standby() const noexcept { return weight == 0; }
};

}  // namespace wirebird::broker
