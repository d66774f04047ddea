#include "control/daemon/gateway/backend.hh"

#include "control/registry/cluster_types.hh"

#include <algorithm>
#include <utility>

#include <boost/asio/write.hpp>

namespace wirebird::control::gateway {

namespace {

/// Clouds hand out a machine's credentials at link-local addresses, and at these two.
bool is_of_cloud(const boost::asio::ip::address& one) {
  std::string text = one.to_string();
  text.resize(std::min(text.size(), text.find('%')));
  return text.starts_with("169.254.") || (one.is_v6() && one.to_v6().is_link_local()) ||
         text == "fd00:ec2::254" || text == "100.100.100.200";
}

}  // namespace

void backend_connection::send(user& from, const tcp::endpoint& to, std::string_view head,
                              std::string_view body) {
  user_ = &from;
  has_sent_all_ = false;
  if (has_connected_) return write(head, body);  // release() has begun to read
  socket_.async_connect(
      to, [this, self = shared_from_this(), head, body](boost::system::error_code error) {
        if (error || user_ == nullptr) return end(false);
        has_connected_ = true;
        socket_.set_option(tcp::no_delay(true), error);
        write(head, body);
        read();
      });
}

void backend_connection::write(std::string_view head, std::string_view body) {
  const std::array<boost::asio::const_buffer, 2> both{
      {{head.data(), head.size()}, {body.data(), body.size()}}};
  // An error ends nothing: a service may respond and close before it has read the body.
  boost::asio::async_write(
      socket_, both, [self = shared_from_this()](boost::system::error_code error, std::size_t) {
        self->has_sent_all_ = !error;
      });
}

void backend_connection::read() {
  socket_.async_read_some(
      boost::asio::buffer(input_),
      [this, self = shared_from_this()](boost::system::error_code error, std::size_t size) {
        if (error || user_ == nullptr) return end(error == boost::asio::error::eof);
        user_->on_bytes({input_.data(), size});
      });
}

void backend_connection::release() {
  if (!has_sent_all_ || !reader_.get().keeps_alive || reader_.has_unread()) return close();
  user_ = nullptr;
  recycle(reader_.get().fields);
  read();
}

void backend_connection::close() {
  user_ = nullptr;
  boost::system::error_code ignored;
  socket_.close(ignored);
}

void backend_connection::end(bool is_orderly) {
  user* const last = user_;
  close();
  if (last != nullptr) last->on_end(is_orderly);
}

std::shared_ptr<backend_connection> backend::take_spare() {
  while (!spares.empty()) {
    auto taken = std::move(spares.back().connection);
    spares.pop_back();
    if (taken->is_open()) return taken;
  }
  return nullptr;
}

void backend::close_spares(clock::time_point older_than) {
  auto each = spares.begin();
  for (; each != spares.end() && each->since < older_than; ++each) each->connection->close();
  spares.erase(spares.begin(), each);
}

bool backend_pool::allows(const boost::asio::ip::address& host) const {
  // Both are other spellings of addresses that the list may lack.
  if (host.is_unspecified() || (host.is_v6() && host.to_v6().is_v4_mapped())) return false;
  const std::string text = host.to_string();
  return is_of_cloud(host) ? std::ranges::count(listed_, text) > 0 : allowed_.has(text);
}

std::shared_ptr<backend> backend_pool::find(std::string_view address) {
  if (const auto known = backends_.find(address); known != backends_.end()) return known->second;
  if (address.size() > address_bytes_max) return nullptr;
  const host_port said = host_port::parse(address);
  boost::system::error_code malformed;
  const auto host = boost::asio::ip::make_address(said.host, malformed);
  if (malformed || said.port == 0 || !allows(host)) return nullptr;
  const auto made = std::make_shared<backend>(backend{.address = {host, said.port}});
  return backends_.emplace(address, made).first->second;
}

void backend_pool::sweep(clock::time_point now) {
  for (const auto& [address, each] : backends_) each->close_spares(now - spare_time_max);
  if (backends_.size() <= remembered_backends_max) return;
  std::erase_if(backends_, [](const auto& one) {
    return one.second.use_count() == 1 && one.second->spares.empty();
  });
}

void backend_pool::add_counts(service_instance& to) const {
  const auto known = backends_.find(to.http);
  if (known == backends_.end()) return;
  to.requests += known->second->attempts;
  to.errors += known->second->errors;
}

}  // namespace wirebird::control::gateway
