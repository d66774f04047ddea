/* Prints the messages of a subject, and sleeps in its own event loop between them.
 *
 *   cc subscribe.c -o subscribe $(pkg-config --cflags --libs wirebird)
 *   ./subscribe shm:///run/wirebird/nats.sock 'prices.>'
 */
#include <poll.h>
#include <stdio.h>
#include <wirebird.h>

static void print_messages(wirebird_client* client) {
  wirebird_message message;
  wirebird_status status;
  while ((status = wirebird_next(client, &message, 0)) != WIREBIRD_CLOSED) {
    if (status == WIREBIRD_OK) {
      printf("%.*s %.*s\n", (int)message.subject.size, message.subject.data,
             (int)message.payload.size, message.payload.data);
    } else if (status == WIREBIRD_TIMEOUT) {
      struct pollfd event = {wirebird_prepare_wait(client), POLLIN, 0};
      if (event.fd < 0) return;
      fflush(stdout);
      poll(&event, 1, -1);
    } else {
      fprintf(stderr, "%s\n", wirebird_error(client));
    }
  }
}

int main(int argc, char** argv) {
  if (argc != 3) {
    fputs("usage: subscribe URL SUBJECT\n", stderr);
    return 2;
  }
  wirebird_client* client = wirebird_new();
  if (wirebird_connect(client, argv[1]) == WIREBIRD_OK &&
      wirebird_subscribe(client, argv[2], NULL, NULL) == WIREBIRD_OK)
    print_messages(client);
  fprintf(stderr, "%s\n", wirebird_error(client));
  wirebird_free(client);
  return 1;
}
