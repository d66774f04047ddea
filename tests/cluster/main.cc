#include "tests/support/own_report.hh"
#include "tests/support/selected_tests.hh"
#include "tests/support/transport.hh"

#include <gtest/gtest.h>

int main(int argc, char** argv) {
  wirebird::support::enter_own_network();  // before any thread starts
  wirebird::support::name_own_report("cluster_test");
  testing::InitGoogleTest(&argc, argv);
  return wirebird::support::run_selected_tests();
}
