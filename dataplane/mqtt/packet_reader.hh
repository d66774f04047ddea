#pragma once

#include "dataplane/mqtt/vocabulary.hh"

namespace wirebird::mqtt {

/// Which packets are processed while a SUBSCRIBE, UNSUBSCRIBE or PUBREL is unfinished. The other
/// packets are deferred. Acknowledgements of deliveries always pass.
enum class gate : std::uint8_t { open, unretained_messages, closed };

inline constexpr std::size_t filters_bytes_max = 256 * 1024;

/// Turns the input of a client into whole packets. A packet that depends on an unfinished earlier
/// one is deferred, so acknowledgements and PINGREQs behind it do not wait for JetStream.
class packet_reader : client_part {
 public:
  using client_part::client_part;

  void parse(const slice& piece, std::string_view& input);
  void set_gate(gate);
  [[nodiscard]] bool is_gate_open() const noexcept { return gate_ == gate::open; }
  /// Defers further packets. returns: the function that ends the wait.
  [[nodiscard]] continuation wait_for_store();
  void schedule_deferred(duration delay = {});
  [[nodiscard]] bool is_waiting() const noexcept {
    return gate_ != gate::open || deferred_ != nullptr || port_.is_paused();
  }
  [[nodiscard]] bool has_unread_input() const noexcept {
    return deferred_ != nullptr || port_.unread_bytes() > 0;
  }
  [[nodiscard]] std::size_t deferred_bytes() const noexcept {
    return deferred_ == nullptr ? 0 : deferred_->packets.size();
  }

 private:
  struct deferred_input {
    std::string packets;
    continuation refusal;  ///< closes the client for an invalid packet behind `packets`
    bool is_last = false;  ///< nothing more is read
    bool is_scheduled = false;
  };

  [[nodiscard]] bool may_begin(std::string_view input);
  [[nodiscard]] bool admits(const fixed_header&, std::size_t payload_max);
  void gather(const slice& piece, std::string_view& input);
  /// Takes the packet at the front of the input, and perhaps more like it.
  void take_packet(const fixed_header&, std::string_view& input);
  [[nodiscard]] bool must_wait(const fixed_header&) const noexcept;
  [[nodiscard]] bool must_defer(const fixed_header&) const noexcept;
  [[nodiscard]] deferred_input& deferred();
  /// Calls `refusal` when the earlier packets are processed.
  void refuse_input(continuation refusal);
  void process_deferred();

  std::string partial_;                       ///< a packet that arrives in pieces
  std::unique_ptr<deferred_input> deferred_;  ///< null unless a packet has to wait
  gate gate_ = gate::open;
  bool awaits_store_ = false;
};

}  // namespace wirebird::mqtt
