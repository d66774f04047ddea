/* Uses each function and option of libwirebird. The argument is a URL. */
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <wirebird.h>

#define EXPECT(condition) expect(condition, #condition)

enum { timeout_ms = 60000 };
static wirebird_client* client;

static void expect(int holds, const char* condition) {
  if (holds) return;
  fprintf(stderr, "failed: %s (%s)\n", condition, wirebird_error(client));
  exit(1);
}

static wirebird_bytes bytes(const char* text) {
  return (wirebird_bytes){text, strlen(text)};
}

static int equals(wirebird_bytes found, const char* text) {
  return found.size == strlen(text) && memcmp(found.data, text, found.size) == 0;
}

static void set_options(void) {
  static const char* const texts[] = {"user", "password", "token",   "creds",  "nkey",
                                      "jwt",  "tlsca",    "tlscert", "tlskey", "connection-name"};
  static const char* const numbers[] = {"timeout-ms", "ping-ms", "reconnect-ms", "send-buffer",
                                        "receive-buffer"};
  for (size_t i = 0; i < sizeof texts / sizeof *texts; ++i)
    EXPECT(wirebird_set(client, texts[i], "") == WIREBIRD_OK);
  for (size_t i = 0; i < sizeof numbers / sizeof *numbers; ++i)
    EXPECT(wirebird_set(client, numbers[i], "100000") == WIREBIRD_OK);
  EXPECT(wirebird_set(client, "tlsfirst", "false") == WIREBIRD_OK);
  EXPECT(wirebird_set(client, "echo", "true") == WIREBIRD_OK);
  EXPECT(wirebird_set(client, "inbox-prefix", "replies") == WIREBIRD_OK);
  EXPECT(wirebird_set(client, "misspelt", "1") == WIREBIRD_INVALID);
}

static void exchange_messages(void) {
  char headers[64];
  size_t size = 0;
  EXPECT(wirebird_add_header(headers, 4, &size, "Name", "value") == WIREBIRD_FULL);
  EXPECT(wirebird_add_header(headers, sizeof headers, &size, "Name", "value") == WIREBIRD_OK);
  const wirebird_message sent = {bytes("news"), bytes("text"), bytes("back"), {headers, size}, 0};
  /* The library must not write behind the struct that this program knows. */
  struct {
    wirebird_message message;
    uint64_t guard;
  } in = {.guard = UINT64_MAX};
  uint64_t id = 0;
  EXPECT(wirebird_subscribe(client, "news", "queue", &id) == WIREBIRD_OK);
  EXPECT(wirebird_next(client, &in.message, 0) == WIREBIRD_TIMEOUT);
  EXPECT(wirebird_publish(client, &sent, WIREBIRD_MORE) == WIREBIRD_OK);
  EXPECT(wirebird_publish(client, &sent, 0) == WIREBIRD_OK);
  struct pollfd event = {wirebird_prepare_wait(client), POLLIN, 0};
  EXPECT(poll(&event, 1, timeout_ms) == 1);
  for (int i = 0; i < 2; ++i) {
    EXPECT(wirebird_next(client, &in.message, timeout_ms) == WIREBIRD_OK);
    EXPECT(equals(in.message.subject, "news") && equals(in.message.payload, "text"));
    EXPECT(equals(in.message.reply, "back") && in.message.subscription == id);
    EXPECT(equals(wirebird_header(&in.message, "Name"), "value"));
  }
  EXPECT(wirebird_unsubscribe(client, id) == WIREBIRD_OK);
  EXPECT(wirebird_flush(client, timeout_ms) == WIREBIRD_OK);
  EXPECT(wirebird_request(client, &sent, &in.message, timeout_ms) == WIREBIRD_NO_RESPONDERS);
  EXPECT(wirebird_drain(client) == WIREBIRD_OK);
  EXPECT(wirebird_next(client, &in.message, timeout_ms) == WIREBIRD_CLOSED);
  EXPECT(in.guard == UINT64_MAX);
}

int main(int argc, char** argv) {
  client = wirebird_new();
  if (argc != 2 || client == NULL) return 2;
  set_options();
  EXPECT(wirebird_connect(client, argv[1]) == WIREBIRD_OK);
  exchange_messages();
  wirebird_free(client);
  return 0;
}
