#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>

/// Random loads that a server must carry without closing a client. The nodes have little memory, so
/// that tens of megabytes reach their limits. A violated rule is a failure of GoogleTest.
namespace wirebird::simulator {

/// returns: a number below its argument, which is at most 16. A seed or the fuzzer decides.
using load_choice = std::function<unsigned(std::size_t)>;

/// Up to 300 publishers send a burst to a steady reader, beside publishers that must not wait.
void play_many_publishers(std::uint64_t seed, const load_choice&);
/// The publishers of a large server send a burst to a site with the least memory that works.
void play_small_site(std::uint64_t seed, const load_choice&);
/// Half of the cameras have a slow viewer. The others, with similar subjects, have a fast one.
void play_mixed_viewers(std::uint64_t seed, const load_choice&);
/// A burst that fits the memory of the reader's site or region causes no wait.
void play_burst_from_afar(std::uint64_t seed, const load_choice&);
/// Slow uploads exceed the memory for unfinished messages, beside a fast client and a route.
void play_slow_uploads(std::uint64_t seed, const load_choice&);
/// A reader takes a burst in steps that are further apart than the write deadline.
void play_stepwise_reader(std::uint64_t seed, const load_choice&);

}  // namespace wirebird::simulator
