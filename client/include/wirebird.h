/* libwirebird: a NATS client without threads, over shared memory, Unix sockets, TCP and TLS.
 *
 * One thread at a time may use a client. Only wirebird_connect() and the functions with a timeout
 * wait. A timeout is in milliseconds: 0 polls, and -1 waits without a limit. The functions with a
 * timeout also answer the server's PINGs and reconnect, so call one of them every few seconds.
 * After WIREBIRD_DISCONNECTED, wait in one of them or poll continuously, or the login times out. */
#ifndef WIREBIRD_H
#define WIREBIRD_H

#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

typedef struct wirebird_client wirebird_client;

typedef enum wirebird_status {
  WIREBIRD_OK = 0,
  WIREBIRD_TIMEOUT = 1,       /* Nothing has arrived in time. */
  WIREBIRD_FULL = 2,          /* The send buffer or the receive buffer is at its limit. */
  WIREBIRD_NO_RESPONDERS = 3, /* The subject of the request has no subscription. */
  WIREBIRD_SERVER_ERROR = 4,  /* The server has sent -ERR, for example about a permission. */
  WIREBIRD_DISCONNECTED = 5,  /* The connection is lost, and messages may be lost with it. */
  WIREBIRD_RECONNECTED = 6,   /* A server has confirmed all subscriptions again. */
  WIREBIRD_CLOSED = 7,        /* The client has not connected, has drained, or has given up. */
  WIREBIRD_INVALID = 8,       /* An argument is wrong. Nothing was done. */
  WIREBIRD_FAILED = 9         /* No server admits the client, or a local resource is unusable. */
} wirebird_status;

/* Bytes without a terminating zero. `data` may be null if `size` is 0. */
typedef struct wirebird_bytes {
  const char* data;
  size_t size;
} wirebird_bytes;

/* A received message points into the client's memory. It is valid until the next call of a function
 * that waits, and it may be an argument of that call. */
typedef struct wirebird_message {
  wirebird_bytes subject;
  wirebird_bytes payload;
  wirebird_bytes reply;   /* Empty if there is none. */
  wirebird_bytes headers; /* Empty, or a whole block: "NATS/1.0\r\nName: value\r\n\r\n". */
  uint64_t subscription;  /* The ID from wirebird_subscribe(). Ignored when sending. */
} wirebird_message;

/* Returns null if there is no memory. */
wirebird_client* wirebird_new(void);
/* Closes the connection at once; flush or drain first to lose no output. `client` may be null. */
void wirebird_free(wirebird_client* client);
/* Explains the last status other than WIREBIRD_OK. Valid until the next call with this client. */
const char* wirebird_error(const wirebird_client* client);

/* Sets an option for the next wirebird_connect(). The manual lists the names. */
wirebird_status wirebird_set(wirebird_client* client, const char* name, const char* value);
/* Tries each URL of a comma-separated list once: shm:///PATH, unix:///PATH, nats://HOST:PORT or
 * tls://HOST:PORT. An earlier connection ends, with its subscriptions and its descriptor. */
wirebird_status wirebird_connect(wirebird_client* client, const char* urls);

/* A flag that lets a message wait for the next one, or for a function with a timeout. */
#define WIREBIRD_MORE 1u
/* Copies the message and sends it. After any status but WIREBIRD_OK, it will not be sent. */
wirebird_status wirebird_publish(wirebird_client* client, const wirebird_message* message,
                                 unsigned flags);
/* `queue` names a queue group. It and `id` may be null. */
wirebird_status wirebird_subscribe(wirebird_client* client, const char* subject, const char* queue,
                                   uint64_t* id);
/* No further message of this subscription is returned, even if it has arrived. */
wirebird_status wirebird_unsubscribe(wirebird_client* client, uint64_t id);

/* Returns the next message of any subscription with WIREBIRD_OK, or reports an event. */
wirebird_status wirebird_next(wirebird_client* client, wirebird_message* message, int timeout);
/* Publishes with a reply subject of its own, and waits for the first reply. This function and the
 * next keep other messages in the receive buffer for wirebird_next(). An error about another
 * operation does not fail a request; the next wirebird_next() or wirebird_flush() reports it. */
wirebird_status wirebird_request(wirebird_client* client, const wirebird_message* request,
                                 wirebird_message* reply, int timeout);
/* Waits until the server has processed all that was sent on the present connection. */
wirebird_status wirebird_flush(wirebird_client* client, int timeout);
/* Ends all subscriptions without losing a message. wirebird_next() returns those that are on their
 * way, and WIREBIRD_CLOSED once the server has also confirmed all output. */
wirebird_status wirebird_drain(wirebird_client* client);

/* For an event loop: call this last before each sleep, and when the descriptor is readable, call
 * wirebird_next() with a timeout of 0. The descriptor belongs to the client and survives
 * reconnects. Returns -1 after an error. */
int wirebird_prepare_wait(wirebird_client* client);

/* Returns the first value of a header, whose name is case-sensitive. `data` is null without one. */
wirebird_bytes wirebird_header(const wirebird_message* message, const char* name);
/* Adds a header to the block of `*size` bytes in `buffer`; start with 0. Returns WIREBIRD_FULL if
 * it does not fit, and WIREBIRD_INVALID for a bad name or a line break in the value. */
wirebird_status wirebird_add_header(char* buffer, size_t capacity, size_t* size, const char* name,
                                    const char* value);

/* In libwirebird-nic: makes wirebird_connect() use Wirebird's own TCP/IP stack. The arguments are
 * as the server's --nic, --ip and --gateway; `gateway` may be null. A process has one such stack
 * until it exits, and one thread at a time may use all of its clients. They poll and never sleep. */
wirebird_status wirebird_use_nic(wirebird_client* client, const char* nic, const char* ip,
                                 const char* gateway);

#ifdef __cplusplus
}
#endif

#endif
