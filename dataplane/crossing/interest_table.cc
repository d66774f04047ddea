#include "dataplane/crossing/interest_table.hh"

#include <algorithm>
#include <cstring>
#include <new>

namespace wirebird::crossing {
namespace {

constexpr std::size_t bucket_entries_max = 12;
/// A worker reads the hazard pointers of all others once for so many replaced buckets.
constexpr std::size_t retired_buckets_max = 32;

/// A bucket is this head and its entries. In a returned bucket, the next one's address replaces it.
struct bucket_head {
  std::uint32_t bytes;  ///< of the entries
  std::uint32_t owner;
};

/// An entry is this head, its holders and its text, padded to the alignment of the next head.
struct entry_head {
  std::uint64_t hash;
  std::uint64_t context;
  std::uint32_t holders;
  std::uint32_t text_bytes;

  [[nodiscard]] std::size_t entry_bytes() const noexcept {
    return sizeof(entry_head) + holders * sizeof(interest_holder) + ((text_bytes + 7U) & ~7U);
  }
};

/// returns: the encoded entries of a bucket, which may be null.
std::string_view entries_of(const char* bucket) noexcept {
  if (bucket == nullptr) return {};
  bucket_head head;
  std::memcpy(&head, bucket, sizeof head);
  return {bucket + sizeof head, head.bytes};
}

interest_table::entry take_entry(std::string_view& rest) noexcept {
  entry_head head;
  std::memcpy(&head, rest.data(), sizeof head);
  const void* const behind = rest.data() + sizeof head;
  const auto* const holders = static_cast<const interest_holder*>(behind);
  const std::string_view text(reinterpret_cast<const char*>(holders + head.holders),
                              head.text_bytes);
  rest.remove_prefix(head.entry_bytes());
  return {{head.hash, head.context, text}, {holders, head.holders}};
}

/// Allocates a bucket, which is null if it has no entries, and fills it from the front.
struct bucket_writer {
  bucket_writer() = default;
  bucket_writer(std::size_t bytes, unsigned owner) {
    if (bytes == 0) return;
    const bucket_head head{static_cast<std::uint32_t>(bytes), owner};
    bucket = at = static_cast<char*>(::operator new(sizeof head + bytes));
    put(&head, sizeof head);
  }
  void put(const void* from, std::size_t bytes) noexcept {
    if (bytes == 0) return;
    std::memcpy(at, from, bytes);
    at += bytes;
  }

  char* bucket = nullptr;
  char* at = nullptr;
};

/// A bucket, divided at the entry of one key.
struct bucket_parts {
  bucket_parts(const char* bucket, const interest_key& key) noexcept
      : before(entries_of(bucket)), behind(before) {
    for (; !behind.empty(); ++entries_before) {
      const std::size_t left = behind.size();
      const interest_table::entry next = take_entry(behind);
      if (next.key != key) continue;
      holders = next.holders;
      before.remove_suffix(left);
      return;
    }
  }

  std::string_view before;
  std::string_view behind;
  std::span<const interest_holder> holders;  ///< empty if the key has no entry
  std::size_t entries_before = 0;
};

}  // namespace

interest_table::branch& interest_table::branch_pool::next() {
  constexpr std::size_t growth_divisor = 4;
  constexpr std::size_t slab_branches_max = 1024;
  if (unused_.empty()) {
    unused_ = slabs_.emplace_back(std::min(capacity_ / growth_divisor + 1, slab_branches_max));
    capacity_ += unused_.size();
  }
  return unused_.front();
}

interest_table::~interest_table() {
  destroy(root_);
  for (const user& each : users_) {
    for (char* const bucket : each.retired) destroy(bucket);
    free_list(each.returned);
  }
}

void interest_table::free_list(char* first) noexcept {
  while (char* const bucket = first) {
    std::memcpy(&first, bucket, sizeof first);
    destroy(bucket);
  }
}

void interest_table::return_to_owner(const user& self, char* bucket) noexcept {
  bucket_head head;
  std::memcpy(&head, bucket, sizeof head);
  user& owner = users_[head.owner];
  if (&owner == &self) return destroy(bucket);
  char* next = owner.returned;
  do {
    std::memcpy(bucket, &next, sizeof next);
  } while (!owner.returned.compare_exchange_weak(next, bucket));
}

interest_table::branch* interest_table::as_branch(char* node) noexcept {
  if (reinterpret_cast<std::uintptr_t>(node) % 2 == 0) return nullptr;
  return static_cast<branch*>(static_cast<void*>(node - 1));
}

void interest_table::destroy(char* node) noexcept {
  const branch* const children = as_branch(node);
  if (children == nullptr) return ::operator delete(node);
  for (const slot& child : *children) destroy(child);
}

interest_table::position interest_table::locate(user& self, std::uint64_t hash) noexcept {
  for (position found{&root_};;) {
    found.bucket = found.at->load();
    if (branch* const children = as_branch(found.bucket)) {
      found.unused_bits -= bits_per_level;
      found.at = &(*children)[(hash >> found.unused_bits) % children->size()];
    } else if (found.bucket == nullptr || found.bucket == self.hazard) {
      return found;
    } else {
      self.hazard = found.bucket;  // protects the bucket only if the slot holds it afterwards
    }
  }
}

bool interest_table::replace(user& self, const position& old, char* next) {
  if (char* expected = old.bucket; !old.at->compare_exchange_strong(expected, next)) {
    destroy(next);
    return false;
  }
  if (old.bucket != nullptr) self.retired.push_back(old.bucket);
  if (self.retired.size() < retired_buckets_max) return true;
  auto unprotected = self.retired.begin();
  for (const user& other : users_) {
    const auto pinned = std::find(unprotected, self.retired.end(), other.hazard.load());
    if (pinned != self.retired.end()) std::iter_swap(unprotected++, pinned);
  }
  for (char* const bucket : std::span(unprotected, self.retired.end()))
    return_to_owner(self, bucket);
  self.retired.erase(unprotected, self.retired.end());
  return true;
}

void interest_table::split(const position& full, unsigned worker) {
  constexpr std::size_t count = std::tuple_size_v<branch>;
  const auto for_each_entry = [&](const auto& visit) {
    for (std::string_view rest = entries_of(full.bucket); !rest.empty();) {
      const char* const begin = rest.data();
      const std::uint64_t hash = take_entry(rest).key.hash;
      visit((hash >> (full.unused_bits - bits_per_level)) % count,
            std::string_view(begin, rest.data()));
    }
  };
  std::array<std::size_t, count> sizes{};
  for_each_entry([&](std::size_t child, std::string_view bytes) { sizes[child] += bytes.size(); });
  user& self = users_[worker];
  branch& children = self.branches.next();
  std::array<bucket_writer, count> writers;
  for (std::size_t child = 0; child < count; ++child) {
    writers[child] = bucket_writer(sizes[child], worker);
    children[child] = writers[child].bucket;
  }
  for_each_entry([&](std::size_t child, std::string_view bytes) {
    writers[child].put(bytes.data(), bytes.size());
  });
  if (replace(self, full, reinterpret_cast<char*>(&children) + 1)) self.branches.take();
}

std::span<const interest_holder> interest_table::find(unsigned worker,
                                                      const interest_key& key) noexcept {
  return bucket_parts(locate(users_[worker], key.hash).bucket, key).holders;
}

int interest_table::set(const interest_key& key, const interest_holder& holder, bool is_wanted) {
  user& self = users_[holder.worker];
  const auto is_changed = [&](const interest_holder& other) { return holder.is_same(other); };
  for (;;) {
    const position found = locate(self, key.hash);
    const bucket_parts old(found.bucket, key);
    const bool was_wanted = std::ranges::any_of(old.holders, is_changed);
    if (!was_wanted && !is_wanted) return 0;
    if (old.entries_before >= bucket_entries_max && found.unused_bits > 0) {
      split(found, holder.worker);
      continue;
    }
    const int change = int{is_wanted} - int{was_wanted};
    const entry_head head{key.hash, key.context,
                          static_cast<std::uint32_t>(std::ssize(old.holders) + change),
                          static_cast<std::uint32_t>(key.text.size())};
    bucket_writer next(
        old.before.size() + old.behind.size() + (head.holders > 0 ? head.entry_bytes() : 0),
        holder.worker);
    next.put(old.before.data(), old.before.size());
    next.put(old.behind.data(), old.behind.size());
    if (head.holders > 0) {
      next.put(&head, sizeof head);
      for (const interest_holder& other : old.holders)
        if (!is_changed(other)) next.put(&other, sizeof other);
      if (is_wanted) next.put(&holder, sizeof holder);
      next.put(key.text.data(), key.text.size());
    }
    if (replace(self, found, next.bucket)) return change;
  }
}

std::uint64_t interest_table::list(unsigned worker, std::uint64_t cursor,
                                   std::vector<entry>& into) {
  const position found = locate(users_[worker], cursor);
  into.clear();
  for (std::string_view rest = entries_of(found.bucket); !rest.empty();)
    into.push_back(take_entry(rest));
  return found.at == &root_ ? 0 : cursor + (std::uint64_t{1} << found.unused_bits);
}

}  // namespace wirebird::crossing
