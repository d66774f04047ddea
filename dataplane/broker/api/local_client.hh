#pragma once

#include "dataplane/broker/api/heap_charge.hh"

namespace wirebird::broker {

struct internal_message {
  std::string_view subject;
  std::string_view payload{};
  std::string_view headers{};  ///< a whole block, or empty
  std::string_view reply{};
  bool is_kept = false;  ///< the module also stores or retains it, so it needs no subscriber
};

/// A client in whose name a module publishes.
class message_source {
 public:
  /// Gives the message to the present subscribers within this call. No mapping and no permission
  /// applies. `queues`: the only queue groups that get it, separated by spaces; nothing: all do.
  /// requires: not within a fan-out (see client_dialect), which the broker checks.
  virtual void publish(const internal_message&, const std::optional<std::string>& queues) = 0;
  virtual ~message_source() = default;
};

/// A NATS client within the worker, which monitoring does not show. Mappings, imports, links and
/// `no responders` apply to it as to any client, so its requests reach JetStream wherever that
/// runs. It does not get its own messages. All functions but publish() take effect in a later step,
/// in their order, so they may be called within a fan-out.
class local_client : public message_source {
 public:
  /// Its functions are called outside any fan-out, except for on_connected().
  class listener {
   public:
    /// Precedes the first operation, and the first one after on_disconnected().
    virtual void on_connected() {}
    virtual void on_message(std::uint64_t /*sid*/, const internal_message&) {}
    /// The subscriptions are lost, usually for lack of memory.
    virtual void on_disconnected() {}
    virtual ~listener() = default;
  };

  /// Any operation calls this. returns: false if the account or the server has ended. The
  /// operations then do nothing.
  virtual bool connect() = 0;
  /// With a reply subject, this is a request. The caller subscribes to the responses.
  virtual void send(const internal_message&) = 0;
  virtual void subscribe(std::string_view subject, std::uint64_t sid, std::string_view queue) = 0;
  virtual void unsubscribe(std::uint64_t sid) = 0;
  /// Nothing limits these bytes, so the caller has to.
  [[nodiscard]] virtual std::size_t unsent_bytes() const noexcept = 0;
};

/// A subject in which a message appears through an import.
struct import_target {
  accounts::account_id account;
  std::string subject;
  std::size_t services;  ///< the number of service imports on the way; 0 for a stream import
};

/// One account, as this worker knows it.
class account_port {
 public:
  [[nodiscard]] virtual accounts::account_id id() const noexcept = 0;
  [[nodiscard]] virtual std::string_view name() const noexcept = 0;
  /// returns: null if the configuration lacks the account. Valid until the step ends.
  [[nodiscard]] virtual const accounts::account* definition() const noexcept = 0;
  /// The listener outlives the client, which has to stay until the module ends.
  [[nodiscard]] virtual std::unique_ptr<local_client> make_client(local_client::listener&) = 0;

  /// Makes the charge count so many bytes of the heap against this account.
  virtual void charge(heap_charge&, std::size_t bytes) const noexcept = 0;
  /// returns: what the account holds, for worker_services::may_take().
  [[nodiscard]] virtual std::size_t charged_bytes() const noexcept = 0;

  // The subscriptions of all workers and servers that match a literal subject.
  [[nodiscard]] virtual bool has_subscribers(std::string_view subject) const = 0;
  [[nodiscard]] virtual bool has_queue(std::string_view subject, std::string_view queue) const = 0;
  /// With a `prefix`, only members count whose own subject begins with it in this account.
  [[nodiscard]] virtual std::vector<std::string> queues(std::string_view subject,
                                                        std::string_view prefix) const = 0;
  /// returns: how many routes and gateways lead to a plain subscription.
  [[nodiscard]] virtual std::size_t interested_peers(std::string_view subject) const = 0;
  /// Delivers the message only to this worker's plain subscriptions with delivery_hook::offer.
  /// requires: not within a fan-out.
  virtual void deliver_to_hooked(const internal_message&) = 0;

  /// returns: the subject after the account's mappings; empty if they drop the message.
  [[nodiscard]] virtual std::string_view mapped(std::string_view subject) = 0;
  /// returns: where imports would carry a client's message, each place once.
  [[nodiscard]] virtual std::vector<import_target> importers_of(std::string_view subject,
                                                                bool with_services) = 0;
  /// Whether a stream import from that account covers this subject of the present one.
  [[nodiscard]] virtual bool imports(accounts::account_id, std::string_view subject) const = 0;

  virtual ~account_port() = default;
};

}  // namespace wirebird::broker
