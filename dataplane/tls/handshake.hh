#pragma once

#include "dataplane/base/slice_queue.hh"
#include "dataplane/base/spsc_ring.hh"
#include "dataplane/stream/tls_facts.hh"
#include "dataplane/tls/crypto/context.hh"
#include "dataplane/tls/crypto/engine.hh"
#include "dataplane/tls/limits.hh"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace wirebird::tls {

class tls_connection;

/// One handshake, in steps: the worker gathers whole records, a helper runs OpenSSL on them, the
/// worker sends the answer. While it is in a step_queue, the worker touches neither it nor the
/// engine. Its bytes are on the heap, because an arena belongs to one thread.
class handshake final : private wire {
 public:
  /// What the last step has left for the worker.
  struct result {
    outcome ended = outcome::needs_input;
    std::vector<std::uint8_t> answer;                   ///< to send, also after a failure
    std::string error;                                  ///< unless it is done or needs input
    stream::tls_facts facts;                            ///< when it is done
    std::shared_ptr<const revocation_verdict> verdict;  ///< likewise, if peers are checked
    bool needs_staple = false;  ///< the next step follows without more input
  };

  /// `server_names`: see engine::shake_hands(). The references outlive this object.
  handshake(tls_connection& owner, engine&, std::shared_ptr<const context>,
            std::vector<std::string> server_names);

  /// Takes input, at most for the longest record. returns: why the handshake fails, or an empty
  /// text.
  [[nodiscard]] std::string_view gather(slice_queue&);
  [[nodiscard]] bool has_whole_record() const noexcept { return taken_ < whole_; }
  /// On a helper. Takes a millisecond or so.
  void step(instant now);
  [[nodiscard]] result& last() noexcept { return last_; }
  /// Whether the result of the last step cannot be used until an OCSP responder has answered.
  [[nodiscard]] bool awaits_responder() const noexcept;

  /// Input that no step has used: after the last one, the beginning of the data.
  [[nodiscard]] byte_view unused() const noexcept { return byte_view(input_).subspan(taken_); }
  void consume(std::size_t count) noexcept override { taken_ += count; }

  // Constant, and so for both threads.
  [[nodiscard]] tls_connection& owner() const noexcept { return owner_; }
  [[nodiscard]] const context& terms() const noexcept { return *context_; }

 private:
  [[nodiscard]] std::size_t unread() const noexcept override { return whole_ - taken_; }
  [[nodiscard]] byte_view front() const noexcept override { return unused().first(unread()); }
  [[nodiscard]] mutable_bytes append(std::size_t count) override;

  tls_connection& owner_;
  engine& engine_;
  const std::shared_ptr<const context> context_;
  const std::vector<std::string> server_names_;
  std::vector<std::uint8_t> input_;
  std::size_t taken_ = 0;       ///< of input_, by the engine
  std::size_t whole_ = 0;       ///< end of the last whole record in input_
  std::size_t used_bytes_ = 0;  ///< by earlier steps
  unsigned steps_ = 0;
  result last_;
};

/// Carries handshakes from one stage to the helpers and back. The worker takes no lock; several
/// helpers need one among them. The stage keeps both rings from filling.
struct step_queue {
  spsc_ring<handshake*, queued_steps_max> due;
  spsc_ring<handshake*, queued_steps_max> done;
  /// Called by the worker for each one that is due; must not wait. Set before the worker runs.
  std::function<void()> ring = [] {};
};

}  // namespace wirebird::tls
