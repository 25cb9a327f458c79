// Microbenchmarks of PBFT's wire format: what one message costs to encode and to decode.
#include <benchmark/benchmark.h>

#include "breakwater/booking.hpp"
#include "core/assert.hpp"
#include "crypto/batch.hpp"
#include "pbft/codec/codec.hpp"

namespace breakwater::bench {
namespace {

SignedStatement statement(StatementKind kind, const Digest& digest) {
  return {{kind, Digest{{7}}, {SignerRole::replica, 0}, ViewNumber(0), SequenceNumber(9), digest}, {}};
}

// The batch has `count` requests, with one reservation each.
pbft::PrePrepare pre_prepare_of(std::uint64_t count) {
  std::vector<RequestPtr> requests;
  for (std::uint64_t n = 1; n <= count; ++n) {
    const Bytes command = booking::encode(booking::Reserve{{{"2015-W27"}, std::nullopt, "A"}, std::to_string(n)});
    requests.push_back(
        std::make_shared<const Request>(make_request(ClientId(1), RequestNumber(n), encode_commands({command}), {})));
  }
  const BatchPtr batch = make_batch(AgreedTime(1), std::move(requests));
  return {statement(StatementKind::pre_prepare, batch->digest), batch};
}

pbft::Commit commit() { return pbft::Commit(statement(StatementKind::commit, Digest{{8}})); }

void encode_pre_prepare(benchmark::State& state) {
  const auto message = pre_prepare_of(state.range(0));
  std::size_t bytes = 0;
  for ([[maybe_unused]] auto _ : state) bytes += encode_frame(message).size();
  state.SetBytesProcessed(static_cast<std::int64_t>(bytes));
}
BENCHMARK(encode_pre_prepare)->Arg(1)->Arg(16)->Arg(64);

void decode_pre_prepare(benchmark::State& state) {
  const Bytes frame = encode_frame(pre_prepare_of(state.range(0)));
  for ([[maybe_unused]] auto _ : state) {
    auto message = decode_pbft_frame(frame);
    BW_ASSERT(message);
    benchmark::DoNotOptimize(message);
  }
  state.SetBytesProcessed(static_cast<std::int64_t>(state.iterations()) * static_cast<std::int64_t>(frame.size()));
}
BENCHMARK(decode_pre_prepare)->Arg(1)->Arg(16)->Arg(64);

void encode_commit(benchmark::State& state) {
  const auto message = commit();
  for ([[maybe_unused]] auto _ : state) benchmark::DoNotOptimize(encode_frame(message));
}
BENCHMARK(encode_commit);

void decode_commit(benchmark::State& state) {
  const Bytes frame = encode_frame(commit());
  for ([[maybe_unused]] auto _ : state) benchmark::DoNotOptimize(decode_pbft_frame(frame));
}
BENCHMARK(decode_commit);

}  // namespace
}  // namespace breakwater::bench
