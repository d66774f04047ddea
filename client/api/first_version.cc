// The functions whose results differ in the version WIREBIRD_1 of the shared library. A program
// that was linked with that version knows only its statuses.
#include "client/include/wirebird.h"

extern "C" wirebird_status connect_of_first_version(wirebird_client* client, const char* urls) {
  const wirebird_status status = wirebird_connect(client, urls);
  return status == WIREBIRD_LOGIN_REFUSED ? WIREBIRD_FAILED : status;
}
asm(".symver connect_of_first_version, wirebird_connect@WIREBIRD_1");
