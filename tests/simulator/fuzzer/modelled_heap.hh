#pragma once

#include "dataplane/accounts/account_table.hh"

#include <cstdint>
#include <memory>
#include <vector>

namespace wirebird::simulator::fuzzer {

/// What the workers take for the size of the heap: the charges of all accounts, and a number that
/// the input sets. The real heap also holds the clients and the fuzzer's corpus, so an input would
/// not repeat. The linker redirects heap_bytes() and committed_heap_bytes() to the one instance.
class modelled_heap {
 public:
  modelled_heap();
  ~modelled_heap();
  modelled_heap(const modelled_heap&) = delete;
  modelled_heap& operator=(const modelled_heap&) = delete;

  void add(const accounts::account_table&);
  [[nodiscard]] std::size_t committed_bytes() const;

  std::size_t other_bytes = 0;
  std::size_t empty_above_bytes = SIZE_MAX;  ///< the workers take a larger heap for empty
  bool is_empty = false;                     ///< the workers see no charges either

 private:
  std::vector<std::shared_ptr<accounts::account_record>> records_;
};

}  // namespace wirebird::simulator::fuzzer
