#include "control/daemon/monitor/http/http_server.hh"

#include "control/daemon/monitor/http/http_connection.hh"

#include <memory>
#include <utility>

namespace wirebird::control {

http_server::http_server(std::unique_ptr<connection_source> from, listener_kind through,
                         std::size_t most, admission& allowed, handler answer)
    : source_(std::move(from)),
      through_(through),
      most_(most),
      allowed_(allowed),
      handler_(std::move(answer)) {}

void http_server::accept() {
  if (accepting_ || connections_ >= most_) return;
  accepting_ = true;
  source_->next([this](boost::system::error_code error, connection_source::socket client) {
    accepting_ = false;
    if (error == boost::asio::error::operation_aborted) return;
    if (!error) {
      ++connections_;
      std::make_shared<http_connection>(std::move(client), *this)->start();
    }
    accept();
  });
}

}  // namespace wirebird::control
