#pragma once

#include "dataplane/base/time.hh"
#include "dataplane/broker/connection/output/publisher_ref.hh"
#include "dataplane/broker/memory/stored_message.hh"
#include "dataplane/broker/subjects/subscriptions.hh"
#include "dataplane/broker/tenants/account_state.hh"
#include "dataplane/broker/types/link_source.hh"
#include "protocol/batch_item.hh"

#include <cstdint>

namespace wirebird::broker {

/// One item of a batch on its way to subscribers. Its body lies in received bytes until store()
/// copies it. A reader of many messages keeps one publication and replaces the item.
struct publication {
  protocol::batch_item item{};
  std::uint64_t hash = 0;  ///< of the subject
  stored_handle stored{};
  publisher_ref from{};
  instant received{};  ///< when the last byte arrived from the publisher
  /// The batch that it has entered (batch_output.hh). A change of `from` must reset this to 0.
  std::uint64_t batch = 0;
  /// A client has sent nothing behind this item so far. A view does not inherit the flag.
  bool ends_input = false;
  /// MQTT also stores or retains it, so it needs no subscriber. A view does not inherit the flag.
  bool is_kept = false;

  /// The hash is valid on all workers, and travels with the item.
  void hash_subject(const subscriptions& interest) noexcept {
    hash = interest.hash()(item.subject, from.account->id);
  }
  /// Hashes the subject, and looks its plan up.
  [[nodiscard]] match_ref match(subscriptions& interest) {
    hash_subject(interest);
    return interest.match(key());
  }
  [[nodiscard]] match_key key() const noexcept { return {item.subject, hash, from.account->id}; }
  /// Whether it is a single small message that subscribers get as it is.
  [[nodiscard]] bool suits_outlets() const noexcept {
    return item.count == 1 && !item.is_large() && !from.needs_checks;
  }
  /// The classes of links that may get it.
  [[nodiscard]] class_set receivers() const noexcept {
    return receivers_of(from.link == nullptr ? link_class::none : from.link->of());
  }
  /// returns: another view of the same messages.
  [[nodiscard]] publication view() const noexcept {
    return {item, hash, stored == nullptr ? nullptr : share(stored), from, received};
  }
  /// returns: a view of one of the messages.
  [[nodiscard]] publication only(std::uint32_t index) const noexcept {
    publication one = view();
    one.item.body += index * item.stride;
    one.item.count = 1;
    return one;
  }

  /// Makes the body independent of the received bytes. returns: false when the arena has no room.
  [[nodiscard, gnu::noinline]] bool store(stored_message_pool& pool) {
    if (stored) return true;
    stored = pool.copy_of({item.body, item.bodies_bytes()});
    if (stored) item.body = stored->text();
    return stored != nullptr;
  }
  /// Subscribers refer to the stored body. Below large_size, a copy costs less than sharing.
  [[nodiscard]] bool is_shared() const noexcept { return item.is_large() && stored != nullptr; }
  /// returns: the position of the body in the stored text.
  [[nodiscard]] std::uint32_t stored_offset() const noexcept {
    return static_cast<std::uint32_t>(item.body - stored->text());
  }
};

}  // namespace wirebird::broker
