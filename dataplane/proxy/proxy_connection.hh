#pragma once

#include "dataplane/base/timer_wheel.hh"
#include "dataplane/proxy/proxy_acceptor.hh"
#include "dataplane/stream/filter.hh"
#include "protocol/proxy_header.hh"

#include <cstdint>
#include <string_view>

namespace wirebird::proxy {

/// One connection of a proxy_acceptor. It reads the header, then passes everything on unchanged,
/// but with the address from the header.
///
///     waiting --header--> through --on_ended()--> over
///         \--wrong, late, gone--> closing --on_ended()--/
class proxy_connection final : public stream::filter, public timer, public stream::table_entry {
 public:
  proxy_connection(proxy_acceptor&, stream::connection& below, instant now);

  void on_bytes(slice_queue& unread, instant now) override;
  void on_end_of_stream(instant now) override;
  void on_progress(instant now) override;
  [[nodiscard]] bool on_peer_gone(instant now) override;
  void on_ended(stream::end_reason, instant now) override;
  [[nodiscard]] endpoint remote() const noexcept override { return remote_; }
  /// Closes the connection if its header has not arrived.
  void give_up(instant now);

 private:
  enum class phase : std::uint8_t { waiting, through, closing };

  void on_timer(instant now) override;
  void refuse(std::string_view why, instant now);
  void enter(instant now);

  proxy_acceptor& acceptor_;
  protocol::proxy_header_reader header_;
  endpoint remote_;
  phase phase_ = phase::waiting;
};

}  // namespace wirebird::proxy
