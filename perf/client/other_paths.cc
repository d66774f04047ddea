// libnats and ZeroMQ have threads of their own, which need the core. So receive() sleeps.
// The handles last until the process ends.
#include "perf/client/path.hh"

#include <nats/nats.h>
#include <unistd.h>
#include <zmq.h>

extern "C" {
#include <iceoryx_binding_c/publisher.h>
#include <iceoryx_binding_c/runtime.h>
#include <iceoryx_binding_c/subscriber.h>
}

namespace wirebird::paths {

namespace {

constexpr int sleep_ms = 10;

class libnats_path final : public path {
 public:
  explicit libnats_path(const char* url) {
    natsOptions* options = nullptr;
    natsConnection* subscriber = nullptr;
    check(natsOptions_Create(&options));
    check(natsOptions_SetURL(options, url));
    check(natsOptions_SetSendAsap(options, true));
    check(natsConnection_Connect(&publisher_, options));
    check(natsConnection_Connect(&subscriber, options));
    check(natsConnection_SubscribeSync(&subscription_, subscriber, "bench"));
    check(natsConnection_Flush(subscriber));
  }
  void send(std::string_view payload, bool) override {
    check(natsConnection_Publish(publisher_, "bench", payload.data(),
                                 static_cast<int>(payload.size())));
  }
  std::optional<std::int64_t> receive() override {
    natsMsg* received = nullptr;
    if (natsSubscription_NextMsg(&received, subscription_, sleep_ms) != NATS_OK)
      return std::nullopt;
    const std::int64_t number = number_in(natsMsg_GetData(received));
    natsMsg_Destroy(received);
    return number;
  }

 private:
  static void check(natsStatus status) { require(status == NATS_OK, natsStatus_GetText(status)); }

  natsConnection* publisher_ = nullptr;
  natsSubscription* subscription_ = nullptr;
};

class zeromq_path final : public path {
 public:
  explicit zeromq_path(const std::string& url) {
    const auto open = [&](auto attach, int output_type, int input_type) {
      void* const context = zmq_ctx_new();
      output_ = zmq_socket(context, output_type);
      input_ = zmq_socket(context, input_type);
      // ZeroMQ drops messages at its high-water mark, and learns late that a queue has drained.
      const int unlimited = 0;
      for (void* const each : {output_, input_})
        zmq_setsockopt(each, ZMQ_SNDHWM, &unlimited, sizeof unlimited);
      require(attach(output_, (url + ".out").c_str()) == 0 &&
                  attach(input_, (url + ".in").c_str()) == 0,
              "cannot open ZeroMQ's sockets");
    };
    start_relay([&] {
      open(zmq_bind, ZMQ_XSUB, ZMQ_XPUB);
      zmq_proxy(output_, input_, nullptr);
    });
    open(zmq_connect, ZMQ_PUB, ZMQ_SUB);
    zmq_setsockopt(input_, ZMQ_SUBSCRIBE, "", 0);
    zmq_setsockopt(input_, ZMQ_RCVTIMEO, &sleep_ms, sizeof sleep_ms);
  }
  void send(std::string_view payload, bool) override {
    zmq_send(output_, payload.data(), payload.size(), 0);
  }
  std::optional<std::int64_t> receive() override {
    std::int64_t number = 0;
    if (zmq_recv(input_, &number, sizeof number, 0) < 0) return std::nullopt;
    return number;
  }

 private:
  void* output_ = nullptr;
  void* input_ = nullptr;
};

class iceoryx_path final : public path {
 public:
  explicit iceoryx_path(std::size_t size) : size_(static_cast<std::uint32_t>(size)) {
    start_relay([&] {
      open("back", "out");
      for (const void* chunk = nullptr;;)
        if (iox_sub_take_chunk(input_, &chunk) == ChunkReceiveResult_SUCCESS) {
          put(chunk);
          iox_sub_release_chunk(input_, chunk);
        }
    });
    open("out", "back");
  }
  void send(std::string_view payload, bool) override { put(payload.data()); }
  std::optional<std::int64_t> receive() override {
    const void* chunk = nullptr;
    if (iox_sub_take_chunk(input_, &chunk) != ChunkReceiveResult_SUCCESS) return std::nullopt;
    const std::int64_t number = number_in(chunk);
    iox_sub_release_chunk(input_, chunk);
    return number;
  }

 private:
  void open(const char* to, const char* from) {
    iox_runtime_init(("wirebird" + std::to_string(getpid())).c_str());
    output_ = iox_pub_init(&output_storage_, "bench", run_.c_str(), to, nullptr);
    input_ = iox_sub_init(&input_storage_, "bench", run_.c_str(), from, nullptr);
  }
  void put(const void* payload) {
    void* chunk = nullptr;
    require(iox_pub_loan_chunk(output_, &chunk, size_) == AllocationResult_SUCCESS,
            "iceoryx has no chunk");
    std::memcpy(chunk, payload, size_);
    iox_pub_publish_chunk(output_, chunk);
  }

  std::uint32_t size_;
  std::string run_ = std::to_string(getpid());
  iox_pub_storage_t output_storage_{};
  iox_sub_storage_t input_storage_{};
  iox_pub_t output_ = nullptr;
  iox_sub_t input_ = nullptr;
};

}  // namespace

std::unique_ptr<path> through_libnats(const char* url) {
  return std::make_unique<libnats_path>(url);
}

std::unique_ptr<path> through_zeromq(const std::string& url) {
  return std::make_unique<zeromq_path>(url);
}

std::unique_ptr<path> through_iceoryx(std::size_t payload_bytes) {
  return std::make_unique<iceoryx_path>(payload_bytes);
}

}  // namespace wirebird::paths
