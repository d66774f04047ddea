#pragma once

#include "dataplane/base/intrusive_list.hh"

#include <cstddef>
#include <memory>
#include <utility>
#include <vector>

namespace wirebird::stream {

/// What a filter derives from to be in a filter_table.
struct table_entry : list_hook<table_entry> {
  std::size_t table_index = 0;
};

/// Owns the filters of one filter_stage. The transport's limit of connections bounds it.
template <typename Filter>
class filter_table {
 public:
  Filter& add(std::unique_ptr<Filter> made) {
    made->table_index = all_.size();
    return *all_.emplace_back(std::move(made));
  }
  /// The connection of this filter has ended; the next sweep() frees the filter.
  void retire(Filter& ended) noexcept { retired_.push_back(ended); }
  void sweep() {
    while (!retired_.empty()) {
      const std::size_t index = retired_.pop_front().table_index;
      std::swap(all_[index], all_.back());
      all_[index]->table_index = index;
      all_.pop_back();
    }
  }

  [[nodiscard]] std::size_t size() const noexcept { return all_.size(); }
  [[nodiscard]] auto begin() const noexcept { return all_.begin(); }
  [[nodiscard]] auto end() const noexcept { return all_.end(); }

 private:
  intrusive_list<table_entry, table_entry> retired_;
  std::vector<std::unique_ptr<Filter>> all_;
};

}  // namespace wirebird::stream
