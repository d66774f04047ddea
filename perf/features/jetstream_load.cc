// The clients of perf/jetstream, on libnats: jetstream_load URL MODE COUNT BYTES. Prints one JSON
// object. They use the stream BENCH, which has the subject `bench` and messages of BYTES.
//
//   publish   COUNT asynchronous publishes; 0: until it is killed
//   pull      fetches and acknowledges COUNT messages
//   core      COUNT round trips of a core message to its own subscription, 1 ms apart
#include <algorithm>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include <nats/nats.h>

namespace {

using steady = std::chrono::steady_clock;

constexpr const char* stream_subject = "bench";
constexpr int timeout_ms = 30'000;
constexpr int pending_max = 4000;
constexpr int batch_size = 500;
/// Large messages lower those two numbers, because the engine drops what exceeds its queue.
constexpr int in_flight_bytes_max = 16 * 1024 * 1024;

int size_of(std::string_view payload) {
  return static_cast<int>(payload.size());
}

int in_flight(int most, std::string_view payload) {
  return std::clamp(in_flight_bytes_max / std::max(size_of(payload), 1), 1, most);
}

void require(natsStatus status, const char* what) {
  if (status == NATS_OK) return;
  std::fprintf(stderr, "%s: %s\n", what, natsStatus_GetText(status));
  std::_Exit(1);
}

jsCtx* context_of(natsConnection* connection, std::string_view payload) {
  jsOptions options;
  jsOptions_Init(&options);
  options.Wait = timeout_ms;
  options.PublishAsync.MaxPending = in_flight(pending_max, payload);
  options.PublishAsync.StallWait = timeout_ms;
  options.PublishAsync.ErrHandler = [](jsCtx*, jsPubAckErr* failed, void*) {
    require(failed->Err, "an asynchronous publish");
  };
  jsCtx* context = nullptr;
  require(natsConnection_JetStream(&context, connection, &options), "JetStream");
  return context;
}

void publish(jsCtx* context, long count, std::string_view payload) {
  for (long sent = 0; count == 0 || sent < count; ++sent)
    require(js_PublishAsync(context, stream_subject, payload.data(), size_of(payload), nullptr),
            "publishing");
  require(js_PublishAsyncComplete(context, nullptr), "waiting for acknowledgements");
}

void pull(jsCtx* context, long count, int batch_max) {
  natsSubscription* pulled = nullptr;
  require(js_PullSubscribe(&pulled, context, stream_subject, "reader", nullptr, nullptr, nullptr),
          "subscribing");
  while (count > 0) {
    natsMsgList batch{};
    const int wanted = static_cast<int>(std::min<long>(count, batch_max));
    require(natsSubscription_Fetch(&batch, pulled, wanted, timeout_ms, nullptr), "fetching");
    for (int i = 0; i < batch.Count; ++i)
      require(--count > 0 ? natsMsg_Ack(batch.Msgs[i], nullptr)
                          : natsMsg_AckSync(batch.Msgs[i], nullptr, nullptr),
              "acknowledging");
    natsMsgList_Destroy(&batch);
  }
}

/// Prints the median and the 99th percentile of `count` calls.
void print_latency(long count, std::chrono::microseconds pause, const auto& round_trip) {
  std::vector<double> times;
  for (long done = 0; done < count; ++done) {
    const steady::time_point begin = steady::now();
    round_trip();
    times.push_back(std::chrono::duration<double, std::micro>(steady::now() - begin).count());
    std::this_thread::sleep_for(pause);
  }
  std::ranges::sort(times);
  std::printf(R"({"p50_us": %.1f, "p99_us": %.1f})", times.at(times.size() / 2),
              times.at(times.size() * 99 / 100));
}

void measure_core(natsConnection* connection, long count, std::string_view payload) {
  natsSubscription* own = nullptr;
  require(natsConnection_SubscribeSync(&own, connection, "core"), "subscribing");
  print_latency(count, std::chrono::milliseconds(1), [&] {
    natsMsg* message = nullptr;
    require(natsConnection_Publish(connection, "core", payload.data(), size_of(payload)),
            "publishing");
    require(natsSubscription_NextMsg(&message, own, timeout_ms), "receiving");
    natsMsg_Destroy(message);
  });
}

}  // namespace

int main(int argc, char** argv) {
  require(argc == 5 ? NATS_OK : NATS_INVALID_ARG, "usage: jetstream_load URL MODE COUNT BYTES");
  const std::string_view mode = argv[2];
  const long count = std::stol(argv[3]);
  const std::string payload(std::stoul(argv[4]), '\0');
  natsOptions* options = nullptr;
  require(natsOptions_Create(&options), "options");
  require(natsOptions_SetURL(options, argv[1]), "the URL");
  require(natsOptions_SetSendAsap(options, mode == "core"), "options");
  natsConnection* connection = nullptr;
  require(natsConnection_Connect(&connection, options), "connecting");
  jsCtx* const context = context_of(connection, payload);
  const steady::time_point begin = steady::now();
  if (mode == "core") {
    measure_core(connection, count, payload);
  } else {
    if (mode == "publish") publish(context, count, payload);
    if (mode == "pull") pull(context, count, in_flight(batch_size, payload));
    std::printf(R"({"seconds": %f})", std::chrono::duration<double>(steady::now() - begin).count());
  }
  std::fflush(stdout);
  std::_Exit(0);  // without waiting for the library's threads
}
