/* libwirebird: a NATS client without threads, over shared memory, Unix sockets, TCP and TLS.
 *
 * One thread at a time may use a client. Only wirebird_connect(), wirebird_free() and the functions
 * with a `timeout` wait. That is in milliseconds: 0 polls, and -1 waits without a limit. These
 * functions also answer the server's PINGs and reconnect, so call one of them every few seconds.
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
  WIREBIRD_FAILED = 9,        /* No server admits the client, or a local resource is unusable. */

  /* wirebird_get_info() reports this, and so does wirebird_next() after background-connect. */
  WIREBIRD_LOGIN_REFUSED = 10, /* A server does not accept the credentials. */

  /* wirebird_next() returns these only to a program that starts calls, consumers or watches. */
  WIREBIRD_OUTCOME = 11,   /* A call has ended, and wirebird_last_outcome() says how. */
  WIREBIRD_CAUGHT_UP = 12, /* A watch has delivered all values that existed at its start. */
  WIREBIRD_STOPPED = 13,   /* A consumer or a watch has ended; wirebird_last_outcome() says why. */

  /* These occur only in a wirebird_outcome. */
  WIREBIRD_DENIED = 14,    /* The user lacks the permission. Nothing was delivered. */
  WIREBIRD_UNKNOWN = 15,   /* The connection has ended. The request may have taken effect. */
  WIREBIRD_REFUSED = 16,   /* The reply is a status, or the error of a service or of JetStream. */
  WIREBIRD_NOT_FOUND = 17, /* The key has no value. */
  WIREBIRD_CONFLICT = 18   /* The sequence or revision is not the expected one, or the key exists. */
} wirebird_status;

/* Bytes without a terminating zero. `data` may be null if `size` is 0. */
typedef struct wirebird_bytes {
  const char* data;
  size_t size;
} wirebird_bytes;

/* Returns a name such as "no_responders", which is valid for ever. */
const char* wirebird_status_name(wirebird_status status);
/* Returns the bytes of a C string, without a copy. `text` may be null. */
wirebird_bytes wirebird_bytes_of(const char* text);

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
/* Waits until the server has all accepted messages, at most for the option linger-ms, and closes the
 * connection. Open calls get no outcome. In a forked child, it leaves the parent's connection open.
 * `client` may be null. */
void wirebird_free(wirebird_client* client);
/* Explains the last status other than WIREBIRD_OK. Valid until the next call with this client. */
const char* wirebird_error(const wirebird_client* client);

/* Sets an option for the next wirebird_connect(). The manual lists the names. */
wirebird_status wirebird_set(wirebird_client* client, const char* name, const char* value);
/* Tries each URL of a comma-separated list once: shm:///PATH, unix:///PATH, nats://HOST:PORT or
 * tls://HOST:PORT. An earlier connection ends as in wirebird_free(), with its subscriptions and its
 * descriptor, and its open calls end with WIREBIRD_UNKNOWN. With the option background-connect, this
 * returns at once, and wirebird_next() reports WIREBIRD_RECONNECTED when a server is found. */
wirebird_status wirebird_connect(wirebird_client* client, const char* urls);

typedef enum wirebird_transport {
  WIREBIRD_NO_TRANSPORT = 0, /* The client has no server. */
  WIREBIRD_SHARED_MEMORY = 1,
  WIREBIRD_UNIX_SOCKET = 2,
  WIREBIRD_TCP = 3,
  WIREBIRD_OWN_STACK = 4 /* TCP after wirebird_use_nic() */
} wirebird_transport;

/* Later releases may add members at the end. No text is null. */
typedef struct wirebird_info {
  /* WIREBIRD_OK, WIREBIRD_CLOSED, or WIREBIRD_DISCONNECTED while the client looks for a server.
   * WIREBIRD_LOGIN_REFUSED replaces the last two after a refusal, also in wirebird_connect(). */
  wirebird_status status;
  wirebird_transport transport;
  const char* transport_name; /* "none", "shm", "unix", "tcp" or "nic" */
  const char* address;        /* The server's HOST:PORT or local URL, without a login. */
  const char* server_name;
  const char* server_id;
  size_t max_payload; /* 0 without a server. */
  size_t backlog;     /* The bytes in the send buffer, which the transport has not taken yet. */
  size_t open_calls;  /* Those whose outcome wirebird_next() has not returned yet. */
  int is_tls;
  int is_lame_duck;
} wirebird_info;

/* Describes the connection as of the last call with a timeout. The result is valid until this
 * function is called again with the client. Returns null for a null client, or without memory. */
const wirebird_info* wirebird_get_info(wirebird_client* client);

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
 * operation does not fail a request; the next wirebird_next() or wirebird_flush() reports it. A
 * status such as 404 counts as a reply, so check wirebird_message_status(). */
wirebird_status wirebird_request(wirebird_client* client, const wirebird_message* request,
                                 wirebird_message* reply, int timeout);
/* Waits until the server has processed all that was sent on the present connection. */
wirebird_status wirebird_flush(wirebird_client* client, int timeout);
/* Ends all subscriptions without losing a message. wirebird_next() returns those that are on their
 * way and the outcomes of all calls, and WIREBIRD_CLOSED once the server has confirmed all output. */
wirebird_status wirebird_drain(wirebird_client* client);

/* For an event loop: call this last before each sleep, and when the descriptor is readable, call
 * wirebird_next() with a timeout of 0. The descriptor belongs to the client and survives
 * reconnects, and it also becomes readable when a call times out. Returns -1 after an error. */
int wirebird_prepare_wait(wirebird_client* client);

/* Returns the status in a message's header block, such as 503 for "no responders", or 0 for data. */
int wirebird_message_status(const wirebird_message* message);
/* Returns the text behind that status, such as "No Messages". It may be empty. */
wirebird_bytes wirebird_message_status_text(const wirebird_message* message);

typedef struct wirebird_header_field {
  wirebird_bytes name;
  wirebird_bytes value;
} wirebird_header_field;

/* Stores the first `capacity` headers of a message in `fields`, in their order and with repeated
 * names. Returns the number of all its headers. */
size_t wirebird_list_headers(const wirebird_message* message, wirebird_header_field* fields,
                             size_t capacity);
/* Returns the first value of a header, whose name is case-sensitive. `data` is null without one. */
wirebird_bytes wirebird_header(const wirebird_message* message, const char* name);
/* Adds a header to the block of `*size` bytes in `buffer`; start with 0. Returns WIREBIRD_FULL if
 * it does not fit, and WIREBIRD_INVALID for a bad name or a line break in the value. */
wirebird_status wirebird_add_header(char* buffer, size_t capacity, size_t* size, const char* name,
                                    const char* value);

/* Calls that do not block. If a function with a wirebird_call returns WIREBIRD_OK, wirebird_next()
 * returns WIREBIRD_OUTCOME exactly once for it, and sets its message to the reply or empties it.
 * After any other status, nothing was sent and no outcome follows. The arguments are copied. */

typedef struct wirebird_call {
  uint64_t tag;       /* Any number. The outcome repeats it. */
  int64_t timeout_us; /* Above 0, or -1 for no limit. */
  /* 0, or WIREBIRD_MORE. Here and for acknowledgements, that flag also lets the output wait for as
   * long as wirebird_next() has further input at hand, so that a burst needs one system call. */
  unsigned flags;
} wirebird_call;

/* Later releases may add members at the end. */
typedef struct wirebird_outcome {
  uint64_t tag;
  /* After WIREBIRD_TIMEOUT and WIREBIRD_UNKNOWN, the request may have taken effect. So it may after
   * WIREBIRD_SERVER_ERROR, which means that the server refuses the subscription for replies. */
  wirebird_status status;
  int error_code;     /* JetStream's err_code, a service's error code or the status; otherwise 0. */
  const char* reason; /* Explains a failure, and is empty after WIREBIRD_OK. */
  uint64_t sequence;  /* Of the stored message. In a bucket, that is the revision. */
  int is_duplicate;   /* The stream already had this message ID, under that sequence. */
} wirebird_outcome;

/* Describes the last WIREBIRD_OUTCOME or WIREBIRD_STOPPED, until wirebird_next() returns the next
 * event of a call, a consumer or a watch. Returns null for a null client. */
const wirebird_outcome* wirebird_last_outcome(const wirebird_client* client);

/* Publishes with a reply subject of its own. The first reply is the outcome. */
wirebird_status wirebird_start_request(wirebird_client* client, const wirebird_message* request,
                                       wirebird_call call);

typedef enum wirebird_expectation {
  WIREBIRD_EXPECT_NOTHING = 0,
  WIREBIRD_EXPECT_IN_STREAM = 1, /* `sequence` is that of the stream's last message. */
  WIREBIRD_EXPECT_IN_SUBJECT = 2 /* It is that of the subject's last message, or 0 for none. */
} wirebird_expectation;

typedef struct wirebird_store_options {
  wirebird_bytes id; /* If it is not empty, the stream stores a repetition only once. */
  wirebird_expectation expects;
  uint64_t sequence;
} wirebird_store_options;

/* Publishes to a subject of a stream. Its acknowledgement is the outcome. `options` may be null. */
wirebird_status wirebird_stream_publish(wirebird_client* client, const wirebird_message* message,
                                        const wirebird_store_options* options, wirebird_call call);

/* The calls of a key-value bucket. The value of a get is the payload of its outcome's message. */
wirebird_status wirebird_bucket_get(wirebird_client* client, wirebird_bytes bucket,
                                    wirebird_bytes key, wirebird_call call);
wirebird_status wirebird_bucket_put(wirebird_client* client, wirebird_bytes bucket,
                                    wirebird_bytes key, wirebird_bytes value, wirebird_call call);
/* Succeeds only if the key has no value. */
wirebird_status wirebird_bucket_create(wirebird_client* client, wirebird_bytes bucket,
                                       wirebird_bytes key, wirebird_bytes value,
                                       wirebird_call call);
/* Succeeds only if the key has this revision. */
wirebird_status wirebird_bucket_update(wirebird_client* client, wirebird_bytes bucket,
                                       wirebird_bytes key, wirebird_bytes value, uint64_t revision,
                                       wirebird_call call);
/* Succeeds only if the key has this revision, unless that is 0. */
wirebird_status wirebird_bucket_delete(wirebird_client* client, wirebird_bytes bucket,
                                       wirebird_bytes key, uint64_t revision, wirebird_call call);

/* Consumers and watches are subscriptions: wirebird_next() returns their messages with WIREBIRD_OK,
 * they outlast reconnects, and wirebird_unsubscribe() ends them. With WIREBIRD_CAUGHT_UP and
 * WIREBIRD_STOPPED, the message has only the ID of the subscription. `id` may be null. */

/* Pulls from an existing consumer, and keeps up to `batch` messages under way. */
wirebird_status wirebird_consume(wirebird_client* client, wirebird_bytes stream,
                                 wirebird_bytes consumer, unsigned batch, uint64_t* id);
/* Delivers the latest entry of each key that matches `keys`, and then each change. */
wirebird_status wirebird_bucket_watch(wirebird_client* client, wirebird_bytes bucket,
                                      wirebird_bytes keys, uint64_t* id);

typedef struct wirebird_delivery {
  uint64_t sequence; /* In the stream. In a bucket, that is the revision. */
  uint64_t attempts; /* 1 for the first delivery. */
  uint64_t pending;  /* The further messages that the consumer had at this delivery. */
  int64_t time_ns;   /* When it was stored, since 1970. */
  wirebird_bytes key; /* Of a bucket's entry; otherwise empty. */
  int is_deleted;     /* The entry says that the key has no value any more. */
} wirebird_delivery;

/* Describes a message of a consumer or a watch. Returns WIREBIRD_INVALID for any other. */
wirebird_status wirebird_message_delivery(const wirebird_message* message,
                                          wirebird_delivery* delivery);

/* These publish the verdict on a consumer's message: it is done, it shall come again after the
 * delay, or it shall never come again. They read only `message->reply`, so a copy of that serves
 * for a later verdict. */
wirebird_status wirebird_ack(wirebird_client* client, const wirebird_message* message,
                             unsigned flags);
wirebird_status wirebird_nak(wirebird_client* client, const wirebird_message* message,
                             int64_t delay_us, unsigned flags);
wirebird_status wirebird_term(wirebird_client* client, const wirebird_message* message,
                              unsigned flags);

/* In libwirebird-nic: makes wirebird_connect() use Wirebird's own TCP/IP stack. The arguments are
 * as the server's --nic, --ip and --gateway; `gateway` may be null. A process has one such stack
 * until it exits, and one thread at a time may use all of its clients. They poll and never sleep. */
wirebird_status wirebird_use_nic(wirebird_client* client, const char* nic, const char* ip,
                                 const char* gateway);

#ifdef __cplusplus
}
#endif

#endif
