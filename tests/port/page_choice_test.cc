#include "dataplane/port/page_choice.hh"

#include <gtest/gtest.h>

namespace wirebird::port {
namespace {

constexpr std::size_t one_mebibyte = std::size_t{1} << 20;

/// A bond with a card on each node, and its workers on node 0.
eal_options bond_on_two_nodes() {
  eal_options options;
  options.huge_bytes = options.ordinary_bytes = 128 * one_mebibyte;
  options.node_bytes = {96 * one_mebibyte, 32 * one_mebibyte};
  options.nic_node_bytes = {6 * one_mebibyte, 6 * one_mebibyte};
  return options;
}

free_memory with_free_pages(std::size_t first, std::size_t second) {
  return {first + second >= 128, {first * one_mebibyte, second * one_mebibyte}, std::nullopt};
}

TEST(page_choice, each_node_gives_its_share_if_it_can) {
  const auto chosen = choose_pages(bond_on_two_nodes(), with_free_pages(96, 32));
  EXPECT_TRUE(chosen->is_huge && chosen->is_by_node);
  EXPECT_EQ(chosen->notice, "");
}

TEST(page_choice, frames_may_lie_on_another_node) {
  const auto chosen = choose_pages(bond_on_two_nodes(), with_free_pages(10, 200));
  EXPECT_TRUE(chosen->is_huge && !chosen->is_by_node);
  EXPECT_TRUE(chosen->notice.starts_with("NUMA node 0 lacks 86 MiB ")) << chosen->notice;
}

TEST(page_choice, the_queues_of_a_nic_cannot) {
  eal_options options = bond_on_two_nodes();
  const auto chosen = choose_pages(options, with_free_pages(200, 2));
  EXPECT_FALSE(chosen->is_huge);
  EXPECT_TRUE(chosen->notice.starts_with("NUMA node 1 lacks 30 MiB ")) << chosen->notice;
  options.physical_reason = "there is no IOMMU";
  const std::string error = choose_pages(options, with_free_pages(200, 2)).error_or("");
  EXPECT_NE(error.find("NUMA node 1 lacks 30 MiB "), std::string::npos) << error;
}

TEST(page_choice, a_shortage_of_the_whole_machine_names_the_amount) {
  free_memory free = with_free_pages(50, 50);
  const std::string notice = choose_pages(bond_on_two_nodes(), free)->notice;
  EXPECT_NE(notice.find("; 28 MiB are missing"), std::string::npos) << notice;
  free.ordinary = 120 * one_mebibyte;
  EXPECT_TRUE(
      choose_pages(bond_on_two_nodes(), free).error_or("").starts_with("8 MiB are missing"));
}

}  // namespace
}  // namespace wirebird::port
