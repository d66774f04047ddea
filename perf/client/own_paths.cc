#include "client/include/wirebird.hh"
#include "dataplane/base/owned_descriptor.hh"
#include "perf/client/path.hh"
#include "protocol/shm/mapping.hh"

namespace wirebird::paths {

namespace {

namespace shm = protocol::shm;

std::optional<std::int64_t> poll(connection& from, message& received) {
  const wirebird_status status = from.next(received, {});
  if (status == WIREBIRD_TIMEOUT) return std::nullopt;
  from.check(status);
  return number_in(received.payload().data());
}

class library_path final : public path {
 public:
  library_path(const char* url, const char* nic, const char* ip) {
    for (connection* const each : {&publisher_, &subscriber_}) {
      if (nic != nullptr) each->use_nic(nic, ip);
      each->connect(url);
    }
    subscriber_.subscribe("bench");
    subscriber_.check(subscriber_.flush(std::chrono::seconds(10)));
  }
  void send(std::string_view payload, bool more_follows) override {
    publisher_.check(publisher_.publish({"bench", payload}, more_follows ? WIREBIRD_MORE : 0));
  }
  std::optional<std::int64_t> receive() override { return poll(subscriber_, received_); }
  void serve_publisher() override { poll(publisher_, received_); }

 private:
  connection publisher_, subscriber_;
  message received_;
};

class echo_path final : public path {
 public:
  echo_path(const char* url, std::string subject) : client_(url), subject_(std::move(subject)) {
    client_.subscribe(subject_.c_str());
    client_.check(client_.flush(std::chrono::seconds(10)));
  }
  void send(std::string_view payload, bool) override {
    client_.check(client_.publish({subject_, payload}));
  }
  std::optional<std::int64_t> receive() override { return poll(client_, received_); }

 private:
  connection client_;
  std::string subject_;
  message received_;
};

/// The floor: the same rings, with a relay that only copies.
class ring_path final : public path {
 public:
  explicit ring_path(std::size_t size) : size_(size) {
    const owned_descriptor file(shm::create_memory(256 * 1024));
    start_relay([&] {
      attach(file.get(), true);
      for (;;)
        if (const auto bytes = input_.readable(); !bytes.empty()) {
          put(bytes.data());
          consume();
        }
    });
    attach(file.get(), false);
  }
  void send(std::string_view payload, bool) override { put(payload.data()); }
  std::optional<std::int64_t> receive() override {
    const auto bytes = input_.readable();
    if (bytes.empty()) return std::nullopt;
    const std::int64_t number = number_in(bytes.data());
    consume();
    return number;
  }

 private:
  void attach(int file, bool is_relay) {
    require(memory_.map(file, MAP_POPULATE) == 0, "cannot map the rings");
    output_ = shm::producer(is_relay ? memory_.to_client() : memory_.to_server());
    input_ = shm::consumer(is_relay ? memory_.to_server() : memory_.to_client());
  }
  void put(const void* payload) {
    const auto space = output_.writable(size_);
    require(space.size() >= size_, "the ring is full");
    std::memcpy(space.data(), payload, size_);
    output_.commit(size_);
    static_cast<void>(output_.publish());
  }
  void consume() {
    input_.consume(size_);
    if (++consumed_ % 256 == 0) static_cast<void>(input_.release());
  }

  std::size_t size_, consumed_ = 0;
  shm::mapping memory_;
  shm::producer output_;
  shm::consumer input_;
};

}  // namespace

std::unique_ptr<path> through_library(const char* url, const char* nic, const char* ip) {
  return std::make_unique<library_path>(url, nic, ip);
}

std::unique_ptr<path> through_one_connection(const char* url, std::string subject) {
  return std::make_unique<echo_path>(url, std::move(subject));
}

std::unique_ptr<path> through_bare_rings(std::size_t payload_bytes) {
  return std::make_unique<ring_path>(payload_bytes);
}

}  // namespace wirebird::paths
