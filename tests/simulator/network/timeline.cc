#include "tests/simulator/network/timeline.hh"

namespace wirebird::simulator {

void actor::wake_at(instant when) {
  when = std::max(std::max(when, blocked_until_), time_.now_);
  if (when >= due_) return;
  if (due_ == never) {
    heap_index_ = time_.heap_.size();
    time_.heap_.push_back(this);
  }
  due_ = when;
  time_.move_up(*this, heap_index_);
}

void timeline::move_up(actor& moving, std::size_t index) {
  for (; index > 0 && moving.due_ < heap_[(index - 1) / 2]->due_; index = (index - 1) / 2) {
    heap_[index] = heap_[(index - 1) / 2];
    heap_[index]->heap_index_ = index;
  }
  heap_[index] = &moving;
  moving.heap_index_ = index;
}

void timeline::remove_first() {
  actor& last = *heap_.back();
  heap_.pop_back();
  if (heap_.empty()) return;
  std::size_t hole = 0;
  for (std::size_t child = 1; child < heap_.size(); hole = child, child = 2 * child + 1) {
    if (child + 1 < heap_.size() && heap_[child + 1]->due_ < heap_[child]->due_) ++child;
    heap_[hole] = heap_[child];
    heap_[hole]->heap_index_ = hole;
  }
  move_up(last, hole);
}

void timeline::run_until(instant end) {
  while (!heap_.empty() && heap_.front()->due_ <= end) {
    actor& next = *heap_.front();
    remove_first();
    now_ = next.due_;
    next.due_ = never;
    if (next.blocked_until_ > now_)
      next.wake();
    else
      next.run(now_);
  }
  now_ = std::max(now_, end);
}

void agenda::after(duration delay, std::function<void()> action) {
  actions_.emplace(time_.now() + delay, std::move(action));
  wake_at(time_.now() + delay);
}

void agenda::every(duration interval, std::function<bool()> action) {
  after(interval, [this, interval, repeated = std::move(action)]() mutable {
    if (repeated()) every(interval, std::move(repeated));
  });
}

void agenda::run(instant now) {
  while (!actions_.empty() && actions_.begin()->first <= now)
    actions_.extract(actions_.begin()).mapped()();
  if (!actions_.empty()) wake_at(actions_.begin()->first);
}

}  // namespace wirebird::simulator
