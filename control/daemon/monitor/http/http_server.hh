#pragma once

#include "control/common/connection_source.hh"
#include "control/daemon/monitor/admission.hh"
#include "control/daemon/monitor/http/page.hh"
#include "control/daemon/monitor/http/request.hh"

#include <cstddef>
#include <functional>
#include <memory>

namespace wirebird::control {

/// Serves HTTP/1.0 and 1.1 to the connections of one source. On the loop.
class http_server {
 public:
  using respond = std::function<void(page)>;
  /// Answers a request by one call of `respond`, now or later, on the loop.
  using handler = std::function<void(const request&, respond)>;

  /// Connections beyond `most` wait at their source. A client whose address is not `allowed` gets
  /// 403, except on `control_socket`. `allowed` outlives this.
  http_server(std::unique_ptr<connection_source>, listener_kind through, std::size_t most,
              admission& allowed, handler);

  void start() { accept(); }

  /// More than one relay passes on.
  static constexpr std::size_t connections_max = 1024;

 private:
  friend class http_connection;
  void accept();

  std::unique_ptr<connection_source> source_;
  listener_kind through_;
  std::size_t most_;
  admission& allowed_;
  handler handler_;
  std::size_t connections_ = 0;
  bool accepting_ = false;
};

}  // namespace wirebird::control
