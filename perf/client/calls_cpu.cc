// Measures the CPU time that a client spends on calls for perf/run client_calls, and prints JSON.
//
//   calls_cpu libwirebird|libnats request|store|pull OPEN_CALLS COUNT URL
//   calls_cpu serve URL
//
// Both clients sleep while they wait. The time is that of all threads, in the kernel too.
#include "client/include/wirebird.hh"
#include "perf/client/path.hh"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <ctime>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include <nats/nats.h>

namespace wirebird::paths {

namespace {

constexpr std::chrono::seconds timeout{30};
constexpr std::int64_t timeout_ms = 30'000;
constexpr std::size_t payload_bytes = 128;

struct load {
  std::string_view kind;
  int open_max = 1;
  const char* url = nullptr;
  std::string payload = std::string(payload_bytes, 'x');
};

/// Completes so many calls, or takes so many messages.
using runner = std::function<void(int count)>;

void run_calls(connection& nats, const load& wanted, int count) {
  const unsigned flags = wanted.open_max > 1 ? WIREBIRD_MORE : 0;
  message reply;
  for (int started = 0, ended = 0; ended < count; ++ended) {
    for (; started < count && started - ended < wanted.open_max; ++started)
      nats.check(wanted.kind == "request"
                     ? nats.start_request({"echo", wanted.payload}, {0, timeout, flags})
                     : nats.stream_publish({"stored", wanted.payload}, {0, timeout, flags}));
    const wirebird_status status = nats.next(reply, connection::forever);
    require(status == WIREBIRD_OUTCOME && nats.outcome().status == WIREBIRD_OK, nats.last_error());
  }
}

runner with_libwirebird(connection& nats, const load& wanted) {
  nats.connect(wanted.url);
  if (wanted.kind != "pull") return [&](int count) { run_calls(nats, wanted, count); };
  nats.consume("CALLS", "all", static_cast<unsigned>(wanted.open_max));
  return [&](int count) {
    for (message stored; count > 0; --count) {
      nats.check(nats.next(stored, timeout));
      nats.check(nats.ack(stored, wanted.open_max > 1 ? WIREBIRD_MORE : 0));
    }
    nats.check(nats.flush(timeout));
  };
}

void check(natsStatus status) {
  require(status == NATS_OK, natsStatus_GetText(status));
}

/// libnats has no asynchronous request. In bulk it gets the cheapest substitute, which has neither
/// timeouts nor a table of calls.
runner libnats_requests(natsConnection* nats, const load& wanted) {
  natsSubscription* replies = nullptr;
  check(natsConnection_SubscribeSync(&replies, nats, "_INBOX.calls.*"));
  return [nats, replies, &wanted](int count) {
    natsMsg* reply = nullptr;
    for (int started = 0, ended = 0; ended < count; ++ended, natsMsg_Destroy(reply)) {
      if (wanted.open_max == 1) {
        check(natsConnection_Request(&reply, nats, "echo", wanted.payload.data(), payload_bytes,
                                     timeout_ms));
        continue;
      }
      for (; started < count && started - ended < wanted.open_max; ++started)
        check(natsConnection_PublishRequest(nats, "echo",
                                            ("_INBOX.calls." + std::to_string(started)).c_str(),
                                            wanted.payload.data(), payload_bytes));
      check(natsSubscription_NextMsg(&reply, replies, timeout_ms));
    }
  };
}

runner libnats_stores(jsCtx* streams, const load& wanted) {
  return [streams, &wanted](int count) {
    const char* const data = wanted.payload.data();
    for (; count > 0; --count)
      check(wanted.open_max == 1
                ? js_Publish(nullptr, streams, "stored", data, payload_bytes, nullptr, nullptr)
                : js_PublishAsync(streams, "stored", data, payload_bytes, nullptr));
    check(js_PublishAsyncComplete(streams, nullptr));
  };
}

runner libnats_pulls(natsConnection* nats, jsCtx* streams, const load& wanted) {
  jsSubOptions options;
  check(jsSubOptions_Init(&options));
  options.Stream = "CALLS";
  options.Consumer = "all";
  natsSubscription* consumer = nullptr;
  check(js_PullSubscribe(&consumer, streams, "stored", "all", nullptr, &options, nullptr));
  return [nats, consumer, &wanted](int count) {
    while (count > 0) {
      natsMsgList list{};
      check(natsSubscription_Fetch(&list, consumer, std::min(count, wanted.open_max), timeout_ms,
                                   nullptr));
      for (int i = 0; i < list.Count; ++i) check(natsMsg_Ack(list.Msgs[i], nullptr));
      count -= list.Count;
      natsMsgList_Destroy(&list);
    }
    check(natsConnection_Flush(nats));
  };
}

/// The handles last until the process ends.
runner with_libnats(const load& wanted) {
  natsOptions* options = nullptr;
  natsConnection* nats = nullptr;
  check(natsOptions_Create(&options));
  check(natsOptions_SetURL(options, wanted.url));
  // A lone message is cheaper without the thread that batches output.
  check(natsOptions_SetSendAsap(options, wanted.open_max == 1));
  check(natsConnection_Connect(&nats, options));
  if (wanted.kind == "request") return libnats_requests(nats, wanted);
  jsOptions settings;
  check(jsOptions_Init(&settings));
  settings.Wait = timeout_ms;
  settings.PublishAsync.MaxPending = wanted.open_max;
  settings.PublishAsync.StallWait = timeout_ms;
  settings.PublishAsync.ErrHandler = [](jsCtx*, jsPubAckErr*, void*) { std::abort(); };
  jsCtx* streams = nullptr;
  check(natsConnection_JetStream(&streams, nats, &settings));
  return wanted.kind == "store" ? libnats_stores(streams, wanted)
                                : libnats_pulls(nats, streams, wanted);
}

/// Makes an empty stream in memory with a consumer, and stores `count` messages for pulls.
void prepare_stream(const load& wanted, int count) {
  connection nats(wanted.url);
  const auto succeeds = [&nats](std::string_view subject, std::string_view body) {
    nats.check(nats.start_request({subject, body}, {0, timeout}));
    message reply;
    return nats.next(reply, connection::forever) == WIREBIRD_OUTCOME &&
           nats.outcome().status == WIREBIRD_OK;
  };
  succeeds("$JS.API.STREAM.DELETE.CALLS", "");
  require(succeeds("$JS.API.STREAM.CREATE.CALLS",
                   R"({"name":"CALLS","subjects":["stored"],"storage":"memory"})") &&
              succeeds("$JS.API.CONSUMER.CREATE.CALLS.all",
                       R"({"stream_name":"CALLS","config":{"durable_name":"all",
                           "ack_policy":"explicit","max_ack_pending":-1}})"),
          "cannot create the stream");
  if (wanted.kind == "pull") run_calls(nats, {"store", 1000}, count);
}

[[noreturn]] void serve(const char* url) {
  connection nats(url);
  nats.subscribe("echo");
  nats.check(nats.flush(timeout));
  std::puts("serving");
  std::fflush(stdout);
  for (message request;;) {
    nats.check(nats.next(request, connection::forever));
    nats.check(nats.publish({request.reply(), request.payload()}));
  }
}

void run(const std::vector<const char*>& words) {
  if (words.size() == 2 && words[0] == std::string_view("serve")) serve(words[1]);
  require(words.size() == 5,
          "usage: calls_cpu libwirebird|libnats request|store|pull OPEN_CALLS COUNT URL, "
          "or calls_cpu serve URL");
  const load wanted{words[1], std::stoi(words[2]), words[4]};
  const int count = std::stoi(words[3]), warm_up = count / 5;
  if (wanted.kind != "request") prepare_stream(wanted, warm_up + count);
  connection nats;
  const runner calls = words[0] == std::string_view("libnats") ? with_libnats(wanted)
                                                               : with_libwirebird(nats, wanted);
  calls(warm_up);
  const std::clock_t start = std::clock();
  calls(count);
  std::printf("{\"cpu_us\": %.4f}\n",
              static_cast<double>(std::clock() - start) * 1e6 / CLOCKS_PER_SEC / count);
}

}  // namespace

}  // namespace wirebird::paths

int main(int argc, char** argv) {
  try {
    wirebird::paths::run({argv + 1, argv + argc});
  } catch (const std::exception& why) {
    std::fprintf(stderr, "calls_cpu: %s\n", why.what());
    return 1;
  }
}
