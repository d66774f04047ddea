#include "dataplane/broker/replies/budgeted_replies.hh"

#include "dataplane/accounts/account_table.hh"
#include "dataplane/broker/replies/reply_share.hh"
#include "dataplane/broker/subjects/hash_index.hh"

#include <chrono>
#include <map>

namespace wirebird::broker {

/// The reply_store. There may be millions of entries, so no step touches more than a few of them.
/// Its own timer erases those of released holders.
class budgeted_replies final : public reply_store, private timer {
 public:
  explicit budgeted_replies(reply_store_collaborators with) : with_(std::move(with)) {}
  ~budgeted_replies() override { clear(); }

  std::uint64_t key_of(std::uint64_t number, std::string_view text) const noexcept override {
    return siphash({with_.secret[0], with_.secret[1] ^ ~number}, as_bytes(text));
  }
  std::uint64_t new_holder_number() noexcept override { return ++holder_numbers_; }

  void add(const reply_holder& holder, std::uint64_t key, std::unique_ptr<reply_entry> added,
           std::size_t bytes) override {
    reply_entry& entry = *added.release();
    entry.bytes = static_cast<std::uint32_t>(bytes + entry_overhead_bytes);
    if (latest_ == nullptr || latest_->holder != holder) switch_to(holder);
    reply_share& share = latest_->share;
    share.make_space(entry.bytes);
    entry.holding = latest_;
    entry.key = key;
    entry.kind = holder.kind;
    latest_->entries.push_back(entry);
    share.charge(*latest_, entry.bytes);
    by_key_.insert(key, entry);
  }
  reply_entry* find(reply_kind kind, std::uint64_t key) const noexcept override {
    return by_key_.find(key,
                        [=](const reply_entry& one) { return one.key == key && one.kind == kind; });
  }
  void touch(reply_entry& entry) noexcept override {
    entry.list_hook<reply_use_tag>::unlink();
    entry.holding->entries.push_back(entry);
  }
  void renew(reply_entry& entry, duration lifetime, instant now) override {
    touch(entry);
    entry.list_hook<reply_expiry_tag>::unlink();
    entry.expiry = lifetime < duration::zero() || lifetime >= never - now ? never : now + lifetime;
    if (entry.expiry == never) return;
    if (latest_queue_ == nullptr || latest_queue_->lifetime != lifetime) [[unlikely]]
      return enqueue(entry, lifetime, now);
    latest_queue_->entries.push_back(entry);
  }
  void erase(reply_entry& entry) override {
    reply_holding& holding = *entry.holding;
    by_key_.erase(entry.key, entry);
    holding.share.refund(holding, entry.bytes);
    delete &entry;
    remove_if_empty(holding);
  }
  void shrink(const reply_holder& holder, std::size_t bytes) override {
    for (reply_holding* of = holding_of(holder); of != nullptr && of->bytes > bytes;
         of = holding_of(holder))
      erase(of->entries.front());
  }
  void release(const reply_holder& holder) override {
    reply_holding* const holding = holding_of(holder);
    if (holding == nullptr) return;
    if (holding == latest_) latest_ = nullptr;
    if (holding->entries.empty()) return holding->share.remove(*holding);
    released_.push_back(*holding);
    with_.timers.arm(*this, instant{});
  }
  void clear() override {
    for (std::size_t cursor = 0; by_key_.size() > 0;) erase(by_key_.any(cursor));
    latest_ = nullptr;
    shares_.clear();
    latest_queue_ = nullptr;
    by_lifetime_.clear();
    disarm();
  }

 private:
  /// Its slot in the index, which is three eighths full at least, and what the allocator adds.
  static constexpr std::size_t entry_overhead_bytes = 64;
  /// About 30 us of work.
  static constexpr std::size_t entries_per_step = 256;
  /// An empty expiry_queue ends within this time.
  static constexpr duration queue_check_interval = std::chrono::seconds(10);

  /// The entries with one lifetime expire in the order of their renewal. With a timer for each, the
  /// wheel would move all those of several seconds at once.
  struct expiry_queue final : timer {
    expiry_queue(budgeted_replies& of, duration length) noexcept : store(of), lifetime(length) {}
    void on_timer(instant now) override { store.expire(*this, now); }

    budgeted_replies& store;
    duration lifetime;
    intrusive_list<reply_entry, reply_expiry_tag> entries;
  };

  [[gnu::noinline]] void switch_to(const reply_holder& holder) {
    accounts::account_record& payer =
        holder.account == nullptr ? unknown_account_ : *holder.account;
    reply_share& share = shares_.try_emplace(holder.account, *this, with_, payer).first->second;
    if (reply_holding* const before = std::exchange(latest_, &share.find_or_add(holder)))
      remove_if_empty(*before);
  }
  reply_holding* holding_of(const reply_holder& holder) noexcept {
    if (latest_ != nullptr && latest_->holder == holder) return latest_;
    const auto share = shares_.find(holder.account);
    return share == shares_.end() ? nullptr : share->second.find(holder);
  }
  void remove_if_empty(reply_holding& holding) noexcept {
    if (holding.entries.empty() && &holding != latest_) holding.share.remove(holding);
  }
  [[gnu::noinline]] void enqueue(reply_entry& entry, duration lifetime, instant now) {
    latest_queue_ = &by_lifetime_.try_emplace(lifetime, *this, lifetime).first->second;
    latest_queue_->entries.push_back(entry);
    if (!latest_queue_->is_armed()) schedule(*latest_queue_, now);
  }
  void schedule(expiry_queue& queue, instant now) noexcept {
    const instant next = queue.entries.front().expiry;
    with_.timers.arm(queue, next <= now ? instant{} : std::min(next, now + queue_check_interval));
  }
  void expire(expiry_queue& queue, instant now) {
    for (std::size_t left = entries_per_step; !queue.entries.empty(); --left) {
      reply_entry& oldest = queue.entries.front();
      if (left == 0 || oldest.expiry > now) return schedule(queue, now);
      if (!oldest.holding->is_released()) oldest.on_expired(now);
      if (oldest.expiry <= now) erase(oldest);
    }
    latest_queue_ = nullptr;
    by_lifetime_.erase(by_lifetime_.find(queue.lifetime));
  }
  void on_timer(instant) override {
    for (std::size_t left = entries_per_step; !released_.empty(); --left) {
      if (left == 0) return with_.timers.arm(*this, instant{});
      erase(released_.front().entries.front());
    }
  }

  reply_store_collaborators with_;
  accounts::account_record unknown_account_{""};
  hash_index<reply_entry> by_key_;
  std::unordered_map<const accounts::account_record*, reply_share> shares_;
  std::map<duration, expiry_queue> by_lifetime_;  ///< each is armed, or runs its timer
  expiry_queue* latest_queue_ = nullptr;
  intrusive_list<reply_holding, reply_holding> released_;
  reply_holding* latest_ = nullptr;  ///< has got the last entry, and stays even if it is empty
  std::uint64_t holder_numbers_ = 0;
};

std::unique_ptr<reply_store> make_reply_store(reply_store_collaborators with) {
  return std::make_unique<budgeted_replies>(std::move(with));
}

}  // namespace wirebird::broker
