#pragma once

#include "dataplane/base/buffer.hh"
#include "dataplane/broker/api/local_client.hh"
#include "dataplane/broker/api/worker_services.hh"
#include "dataplane/broker/types/close_reason.hh"
#include "dataplane/stream/tls_facts.hh"
#include "protocol/connect_options.hh"

namespace wirebird::auth {
class user_mapping;
}

namespace wirebird::broker {

/// A message for one subscription.
struct outgoing_message {
  std::string_view sid;
  internal_message content;
};

/// A message in the fan-out, before it is encoded.
struct live_message : outgoing_message {
  std::uint8_t qos;
  accounts::account_id source;  ///< the account whose fan-out this is
  bool claims_stored_copy;      ///< a server has written the header with its QoS
  bool is_imported;             ///< a service import has carried it into `source`
  bool is_from_other_cluster;
  bool is_for_subgroup = false;  ///< the other subgroups of its queue group get it too
};

/// The broker writes a subscription's messages itself, as PUBLISH packets of MQTT 3.1.1 with QoS 0.
/// Each hook makes it call the function of client_dialect with that name. They apply in this order.
enum class delivery_hook : std::uint8_t { offer, encode, withhold };

/// Positions in all the output of a connection.
struct output_range {
  std::uint64_t begin;  ///< of what the peer has not acknowledged
  std::uint64_t sent;   ///< the bytes before this one are in flight
  std::uint64_t end;
};

/// The sid of the subscription that session_port::subscribe_to_inbox() makes.
inline constexpr std::string_view inbox_sid = "_INBOX responses";

/// The broker's side of one client: its connection, login, limits, subscriptions and statistics.
/// Any function that sends or refuses may close the client, and client_dialect::on_closing() then
/// runs within that call. The port and its dialect are destroyed only in a later step.
class session_port : public message_source {
 public:
  // The login. client_dialect::on_login() follows unless the client is refused.
  virtual void log_in(std::string_view name, std::string_view user, std::string_view password) = 0;
  /// requires: log_in(). The cookies of a WebSocket client replace empty credentials.
  [[nodiscard]] virtual const protocol::connect_options& credentials() const noexcept = 0;
  /// returns: null if the client needed no login.
  [[nodiscard]] virtual std::shared_ptr<const auth::user> user() const noexcept = 0;
  /// returns: null if everything is permitted. Valid until the step ends.
  [[nodiscard]] virtual const auth::permissions* permissions() const noexcept = 0;
  /// Its slow-consumer policy has `report_loss`, so no publisher may set that property.
  [[nodiscard]] virtual bool reports_loss() const noexcept { return false; }
  [[nodiscard]] virtual accounts::account_id account() const noexcept = 0;
  [[nodiscard]] virtual std::size_t max_payload() const noexcept = 0;
  [[nodiscard]] virtual bool is_websocket() const noexcept = 0;
  /// returns: null without TLS.
  [[nodiscard]] virtual const stream::tls_facts* tls() const noexcept = 0;

  // Input.
  /// The client is open, and neither the dialect nor the broker has paused it.
  [[nodiscard]] virtual bool may_read() const noexcept = 0;
  virtual void pause() noexcept = 0;
  virtual void resume() = 0;
  /// Whether pause() is in effect.
  [[nodiscard]] virtual bool is_paused() const noexcept = 0;
  /// The broker ends this pause itself. It also makes one when send() finds no buffer.
  virtual void pause_for_memory() noexcept = 0;
  [[nodiscard]] virtual bool is_paused_for_memory() const noexcept = 0;
  /// Precedes each message. `input` begins with its packet, or is empty if that was admitted and
  /// then kept. returns: false if the rate limit or an admission gate has paused the client.
  [[nodiscard]] virtual bool admits_message(std::string_view input) = 0;
  /// Monitoring shows the time of the last call as the client's last activity.
  virtual void note_activity() noexcept = 0;
  /// Gathers `size` bytes, which arrive in pieces, within the budget for unfinished messages.
  /// The call that takes the last one appends them all to `whole`. It may pause for memory.
  virtual void gather(const slice& piece, std::string_view& input, std::uint32_t size,
                      std::string& whole) = 0;
  /// Calls `read`, which processes input that the dialect has kept, with the accounting of parse().
  virtual void read_kept_input(const continuation& read) = 0;
  /// returns: what has arrived and has not been offered to parse(). May cost a system call.
  [[nodiscard]] virtual std::size_t unread_bytes() const noexcept = 0;
  /// The peer sends nothing beyond what has arrived. May cost a system call.
  [[nodiscard]] virtual bool has_peer_ended() const noexcept = 0;
  /// Reads nothing until all workers have the client's subscriptions, and their earlier messages
  /// are delivered. client_dialect::on_workers_caught_up() follows, perhaps within this call.
  virtual void wait_for_workers() = 0;

  // Publishing.
  /// The fast path, which applies the permissions. `input` begins with a packet of `packet_size`
  /// bytes that ends with the payload of `first`. This publishes that small message, and those of
  /// the next packets if they differ only in their payload. returns: their number; 0 if the account
  /// maps the subject. requires: as publish(), no protocol trace, and the headers of QoS 0.
  [[nodiscard]] virtual std::size_t publish_batch(const internal_message& first,
                                                  std::string_view input,
                                                  std::size_t packet_size) = 0;
  /// Has to follow publish_batch() before any other operation, and before parse() returns.
  virtual void end_batch() = 0;
  /// Counts a message in the statistics and the rate limit, which publish() does not.
  virtual void count_published(std::string_view subject, std::size_t bytes) noexcept = 0;
  // Only servers may publish to some subjects, and use some reply subjects.
  [[nodiscard]] virtual bool is_reserved(std::string_view subject) const noexcept = 0;
  [[nodiscard]] virtual bool is_reserved_reply(std::string_view) const noexcept = 0;
  /// Whether `allow_responses` permits one more message to this subject, which this uses up.
  [[nodiscard]] virtual bool use_response_permit(std::string_view subject) = 0;

  // Subscriptions. Those that a reload forbids disappear without a call.
  enum class outcome : std::uint8_t { added, forbidden, over_limit };
  /// Counts and logs a refusal. requires: the sid is not in use.
  [[nodiscard]] virtual outcome subscribe(std::string_view subject, std::string_view queue,
                                          std::string_view sid) = 0;
  /// The same without a permission check, for responses. It has delivery_hook::encode.
  [[nodiscard]] virtual bool subscribe_to_inbox(std::string_view subject) = 0;
  // These accept any sid.
  virtual void unsubscribe(std::string_view sid) = 0;
  /// Adds a queue subscription to a subgroup (protocol/mqtt/subgroups.hh) until it ends.
  virtual void join_subgroup(std::string_view sid, std::string_view name) = 0;
  virtual void set_hook(std::string_view sid, delivery_hook, bool is_on) noexcept = 0;
  [[nodiscard]] virtual bool is_subscribed(std::string_view sid) const noexcept = 0;
  /// The permission check of the fan-out, for a message that has come another way.
  [[nodiscard]] virtual bool may_receive(std::string_view sid, std::string_view subject) const = 0;
  [[nodiscard]] virtual bool may_receive_all(std::string_view sid) const noexcept = 0;

  // Output.
  virtual void send(std::string_view bytes) = 0;
  /// For client_dialect::on_closing(). Without memory, the bytes are dropped.
  virtual void send_last(std::string_view bytes) = 0;
  /// Counts a message that the dialect sends itself.
  virtual void count_delivered(std::size_t payload_bytes) = 0;
  /// Counts such a message for its subscription, if that still exists.
  virtual void count_for_subscription(std::string_view sid) noexcept = 0;
  /// The subscription gets a live request. Flow control then treats the client as a service.
  virtual void note_request(std::string_view sid, std::string_view reply) = 0;
  /// Lets a client with `allow_responses` publish to this reply subject.
  /// `headers`: of the request; they name the account of an importer.
  virtual void permit_response(std::string_view reply, std::string_view headers) = 0;
  /// returns: the output that the peer has not acknowledged.
  [[nodiscard]] virtual std::size_t output_bytes() const noexcept = 0;
  /// requires: is_open().
  [[nodiscard]] virtual output_range output_positions() const noexcept = 0;
  /// Output is dropped, and the client is open only for the input that has arrived.
  [[nodiscard]] virtual bool is_peer_gone() const noexcept = 0;

  // The log. A refusal is counted too, and the client stays open.
  virtual void log_error(std::string_view text) = 0;
  /// requires: options::trace.
  virtual void trace_input(std::string_view text) = 0;
  virtual void refuse_publish(std::string_view subject) = 0;
  virtual void refuse_reply(std::string_view reply) = 0;
  virtual void refuse_subscription(std::string_view subject, std::string_view sid) = 0;
  /// returns: a function like refuse_publish() that may outlive the client.
  [[nodiscard]] virtual std::function<void(std::string_view)> later_refusal() const = 0;

  // The end.
  [[nodiscard]] virtual bool is_open() const noexcept = 0;
  /// `why`: for the log; may be empty.
  virtual void close(close_reason, std::string_view why) = 0;
  /// Closes when the input that has arrived is processed, or at the limit. Without one, the limit
  /// is that of a client whose peer has gone. requires: not within parse().
  virtual void close_after_input(close_reason, std::optional<duration> limit) = 0;
  virtual void close_as_stale() = 0;
  /// See stream::connection::enable_keepalive(). requires: is_open().
  virtual void enable_keepalive() noexcept = 0;
};

/// The module's side of one client, which replaces the NATS protocol.
class client_dialect {
 public:
  /// Takes bytes from the front of `input`, which lies in `piece`, while session_port::may_read().
  virtual void parse(const slice& piece, std::string_view& input) = 0;
  virtual void on_login() = 0;
  /// The subscriptions have been checked against new permissions.
  virtual void on_permissions_changed() = 0;
  virtual void on_workers_caught_up() = 0;
  /// The output has become shorter. This must neither send nor publish.
  virtual void on_output_taken() = 0;
  /// Whether packets that have been read still need the connection, which delays an orderly close.
  [[nodiscard]] virtual bool is_busy() const noexcept = 0;

  /// returns: the largest packet that the client accepts; 0 if its packets have no properties.
  [[nodiscard]] virtual std::size_t property_packet_bytes_max() const noexcept { return 0; }
  /// returns: a number that is equal for the subscriptions for which encode() makes equal packets;
  /// nothing if the packets depend on the client itself.
  [[nodiscard]] virtual std::optional<std::uint64_t> encoding_of(std::string_view /*sid*/) const {
    return std::nullopt;
  }

  // A planned stop.
  /// Whether the client has ever got a message that asks for a response.
  [[nodiscard]] virtual bool has_got_request() const noexcept = 0;
  /// The client takes no further stored jobs of its groups.
  virtual void stop_jobs() = 0;
  /// Whether it has stopped taking jobs, and has yet to acknowledge one.
  [[nodiscard]] virtual bool is_finishing_jobs() const noexcept = 0;

  // The next four are called within a fan-out. They may send and close, but must not publish, which
  // the broker checks. worker_services::soon() and local_client::send() are safe.
  /// For a message with QoS 1 or 2, and for any message of a queue subscription. returns: true if
  /// the dialect has taken or dropped it.
  [[nodiscard]] virtual bool offer(const live_message&) = 0;
  /// Appends the packets for the message, which may be none.
  virtual void encode(const outgoing_message&, std::string& packets) = 0;
  /// returns: true if the dialect has taken these encoded packets.
  [[nodiscard]] virtual bool withhold(std::string_view sid, std::string_view subject,
                                      std::string_view packets) = 0;
  /// Called once. This may happen between two iterations, so `now` may be later than the worker's.
  virtual void on_closing(close_reason, instant now) = 0;

  virtual ~client_dialect() = default;
};

/// A protocol on one worker. The broker makes it for its first client, and keeps it to its own end.
class mqtt_module {
 public:
  [[nodiscard]] virtual std::unique_ptr<client_dialect> accept(std::unique_ptr<session_port>) = 0;
  /// worker_state::rules have changed. `users` tells what has become of the earlier logins.
  virtual void on_reload(const auth::user_mapping& users) = 0;
  /// See worker_state::shutdown_holds. `limit`: the time that clients have for their last input.
  virtual void prepare_shutdown(duration limit) = 0;
  virtual ~mqtt_module() = default;
};

}  // namespace wirebird::broker
