#include <wirebird.h>

int main(void) {
  return wirebird_use_nic(wirebird_new(), "", "", 0) != WIREBIRD_INVALID;
}
