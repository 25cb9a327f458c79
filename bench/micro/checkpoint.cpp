// The cost of one checkpoint: encoding and hashing the state, and writing it to the disk of the temporary directory. A
// replica does nothing else meanwhile.
#include <benchmark/benchmark.h>
#include <fmt/format.h>
#include <time.h>

#include "bench/micro/scratch.hpp"
#include "booking/booking_machine.hpp"
#include "core/assert.hpp"
#include "crypto/batch.hpp"
#include "replica/application.hpp"
#include "store/lmdb/lmdb_disk.hpp"
#include "store/store.hpp"

namespace breakwater::bench {
namespace {

constexpr std::uint32_t kClients = 4, kBundle = 64, kRequestsPerSlot = 14, kInterval = 128;
constexpr std::uint32_t kCommands = kBundle * kRequestsPerSlot * kInterval;  // between two checkpoints: 114,688

double cpu_ms() {
  timespec now{};
  ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &now);
  return static_cast<double>(now.tv_sec) * 1e3 + static_cast<double>(now.tv_nsec) / 1e6;
}

// A replica's state and store without an engine.
class Checkpointer {
 public:
  Checkpointer() : roster_(roster()), application_(machine_, roster_, {}) {
    disk_ = std::move(LmdbDisk::open(scratch_.path(), OpenMode::read_write).value());
    store_.emplace(Store::open(*disk_, {Digest{}, ReplicaId(0)}).value());
    BW_ASSERT(store_->claim());
  }

  // Executes one bundle per request. The clients take turns, unless `as_operator` makes the operator send all requests.
  void execute(const std::vector<Bytes>& commands, bool as_operator = false) {
    std::vector<RequestPtr> requests;
    const auto order = [&] {
      const BatchPtr batch = make_batch(AgreedTime(slots_ + 1), std::exchange(requests, {}));
      const double begun = cpu_ms();
      application_.apply({SequenceNumber(++slots_), ViewNumber(0), batch, false});
      apply_ms += cpu_ms() - begun;
    };
    for (std::size_t i = 0; i < commands.size(); i += kBundle) {
      const auto end = commands.begin() + static_cast<std::ptrdiff_t>(std::min(commands.size(), i + kBundle));
      const std::vector<Bytes> bundle(commands.begin() + static_cast<std::ptrdiff_t>(i), end);
      const ClientId client(as_operator ? kClients : static_cast<std::uint32_t>(numbers_ % kClients));
      requests.push_back(std::make_shared<const Request>(
          make_request(client, RequestNumber(1 + numbers_++ / kClients), encode_commands(bundle), {})));
      if (requests.size() == kRequestsPerSlot) order();
    }
    if (!requests.empty()) order();
  }

  void checkpoint() {
    const double begun = cpu_ms();
    std::vector<Record> records = application_.take_unsaved();
    const Digest root = application_.root();
    benchmark::DoNotOptimize(StateNodes(application_.nodes()));
    const double hashed = cpu_ms();
    const Bytes bytes(root.bytes.begin(), root.bytes.end());
    records.push_back(sealed({Table::roots, sequence_key(SequenceNumber(slots_)), bytes}));
    BW_ASSERT(store_->commit_sealed(records));
    state_ms += hashed - begun;
    transaction_ms += cpu_ms() - hashed;
    leaves += records.size() - 1;
  }

  // Total processor times.
  double apply_ms = 0, state_ms = 0, transaction_ms = 0;
  std::size_t leaves = 0;

 private:
  static Roster roster() {
    Roster made;
    for (std::uint32_t i = 0; i <= kClients; ++i) {
      made.add_client(ClientId(i), {PublicKey{}, i < kClients ? ClientRole::writer : ClientRole::operator_role});
    }
    return made;
  }

  Scratch scratch_;  // declared first, so that it outlives the disk inside it
  Roster roster_;
  booking::BookingMachine machine_;
  Application application_;
  std::unique_ptr<LmdbDisk> disk_;
  std::optional<Store> store_;
  std::uint64_t slots_ = 0, numbers_ = 0;
};

template <class NextCommands>
void time_checkpoints(benchmark::State& state, Checkpointer& checkpointer, NextCommands next_commands) {
  checkpointer.execute(next_commands());
  checkpointer.checkpoint();
  checkpointer.apply_ms = checkpointer.state_ms = checkpointer.transaction_ms = 0;
  checkpointer.leaves = 0;
  for ([[maybe_unused]] auto _ : state) {
    state.PauseTiming();
    checkpointer.execute(next_commands());
    state.ResumeTiming();
    checkpointer.checkpoint();
  }
  const auto mean = [](double sum) { return benchmark::Counter(sum, benchmark::Counter::kAvgIterations); };
  state.counters["apply_ms"] = mean(checkpointer.apply_ms);
  state.counters["state_ms"] = mean(checkpointer.state_ms);
  state.counters["transaction_ms"] = mean(checkpointer.transaction_ms);
  state.counters["leaves"] = mean(static_cast<double>(checkpointer.leaves));
}

// Each command makes a permanent booking. So each command adds a leaf, and the store grows.
void checkpoint_of_bookings_that_stay(benchmark::State& state) {
  constexpr std::uint32_t kRounds = 4, kVoyages = (1 + kRounds) * kCommands / booking::kMaxSuitesPerClass + 1;
  Checkpointer checkpointer;
  const auto voyage = [](std::uint32_t i) { return fmt::format("V{}", i); };
  std::vector<Bytes> voyages;
  voyages.reserve(kVoyages);
  for (std::uint32_t i = 0; i < kVoyages; ++i) {
    voyages.push_back(booking::encode(booking::Open{voyage(i), "A", booking::kMaxSuitesPerClass, {}}));
  }
  checkpointer.execute(voyages, true);
  std::uint32_t next = 0;
  time_checkpoints(state, checkpointer, [&] {
    std::vector<Bytes> commands;
    for (std::uint32_t i = 0; i < kCommands; ++i, ++next) {
      const std::string there = voyage(next / booking::kMaxSuitesPerClass);
      commands.push_back(booking::encode(booking::Reserve{{{there}, std::nullopt, "A"}, std::to_string(1 + next)}));
    }
    return commands;
  });
}
BENCHMARK(checkpoint_of_bookings_that_stay)->Unit(benchmark::kMillisecond)->UseRealTime()->Iterations(4);

}  // namespace
}  // namespace breakwater::bench
