#include "tests/simulator/fuzzer/modelled_heap.hh"

#include "dataplane/base/heap.hh"

namespace wirebird::simulator::fuzzer {

namespace {

const modelled_heap* only_heap = nullptr;

}  // namespace

// See `--wrap` in meson.build.
std::size_t modelled_committed_bytes() noexcept asm("__wrap__ZN8wirebird20committed_heap_bytesEv");
std::size_t modelled_bytes() noexcept asm("__wrap__ZN8wirebird10heap_bytesEv");

std::size_t modelled_committed_bytes() noexcept {
  return only_heap->committed_bytes();
}

std::size_t modelled_bytes() noexcept {
  return only_heap->committed_bytes() + reclaimable_heap_bytes();
}

modelled_heap::modelled_heap() {
  check(only_heap == nullptr, "one input runs at a time");
  only_heap = this;
}

modelled_heap::~modelled_heap() {
  is_empty = false;
  check(committed_bytes() == other_bytes && reclaimable_heap_bytes() == 0,
        "all charges have ended");
  only_heap = nullptr;
}

void modelled_heap::add(const accounts::account_table& table) {
  for (accounts::account_id id = 0; id < table.size(); ++id)
    records_.push_back(table.shared_record(id));
}

std::size_t modelled_heap::committed_bytes() const {
  if (is_empty) return 0;
  std::size_t sum = other_bytes;
  for (const auto& each : records_) sum += each->heap_bytes.load(std::memory_order_relaxed);
  return sum > empty_above_bytes ? 0 : sum;
}

}  // namespace wirebird::simulator::fuzzer
