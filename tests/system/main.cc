#include "tests/support/own_report.hh"
#include "tests/support/selected_tests.hh"
#include "tests/support/transport.hh"
#include "tests/system/child_publisher.hh"

#include <cstring>

#include <gtest/gtest.h>
#include <unistd.h>

int main(int argc, char** argv) {
  using namespace wirebird;
  if (argc == 4 && std::strcmp(argv[1], system_tests::child_publisher_flag) == 0) {
    return system_tests::publish_until_killed(argv[2], argv[3]);
  }
  support::enter_own_network();  // before any thread starts
  support::name_own_report("system_test");
  testing::InitGoogleTest(&argc, argv);
  return support::run_selected_tests();
}
