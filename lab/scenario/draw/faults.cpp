// Draws the faults of a seed's scenario.
#include "lab/scenario/draw/draft.hpp"

namespace breakwater::scenario {

namespace {

// When and whom a fault strikes.
struct Aim {
  std::uint64_t ms;
  ReplicaId replica, other;
};

std::int64_t draw_offset_ms(Draft& d) { return (static_cast<std::int64_t>(d.random.below(7200)) - 3600) * 1000; }

// A replica without its store counts among the f faulty ones, as a Byzantine one does.
bool may_lose_store(Draft& d, ReplicaId replica) {
  if (d.faults_left == 0 || d.options.byzantine.contains(replica.value)) return false;
  --d.faults_left;
  return true;
}

template <class F, std::uint64_t kSkips>
void draw_fatal(Draft& d, Aim a) {
  d.add(a.ms, F{a.replica, d.random.below(kSkips)}, fault::RestartAll{}, 500, 5000);
}

void draw_pause(Draft& d, Aim a) {
  const std::uint64_t duration_ms = d.random.percent(4) ? 60'000 : d.random.between(100, 5000);
  d.faults_end_ms = std::max(d.faults_end_ms, a.ms + duration_ms);
  d.add(a.ms, fault::Pause{a.replica, duration_ms});
}

// The others may refuse a replica that was rolled back. It then counts among the f faulty ones.
void draw_roll_back(Draft& d, Aim a) {
  if (lab_of(d.options.engine).rollback_barrier == nullptr || d.faults_left == 0) return;
  --d.faults_left;
  const std::uint64_t after_ms = d.random.between(100, 3000);
  d.faults_end_ms = std::max(d.faults_end_ms, a.ms + after_ms);
  d.add(a.ms, fault::RollBack{a.replica, after_ms});
}

using DrawFault = void (*)(Draft&, Aim);
constexpr DrawFault kFaultDraws[] = {
    [](Draft& d, Aim a) { d.add(a.ms, fault::Crash{a.replica}, fault::RestartAll{}, 100, 4000); },
    [](Draft& d, Aim a) { d.add(a.ms, fault::RestartAll{}); },
    draw_fatal<fault::CrashAtSend, 20>,
    draw_fatal<fault::CrashAtCommit, 10>,
    draw_fatal<fault::CommitError, 10>,
    draw_fatal<fault::SyncError, 10>,
    [](Draft& d, Aim a) {
      d.add(a.ms, fault::DiskFull{a.replica, d.random.below(10)}, fault::FreeDisk{a.replica}, 500, 5000);
    },
    [](Draft& d, Aim a) {
      if (may_lose_store(d, a.replica)) d.add(a.ms, fault::FlipBit{a.replica, d.random.next()});
    },
    [](Draft& d, Aim a) {
      if (may_lose_store(d, a.replica)) d.add(a.ms, fault::WipeDisk{a.replica});
    },
    [](Draft& d, Aim a) { d.add(a.ms, fault::KillAll{}); },
    draw_pause,
    [](Draft& d, Aim a) { d.add(a.ms, fault::Isolate{a.replica}, fault::Heal{}, 300, 4000); },
    [](Draft& d, Aim a) {
      d.add(a.ms, split_of(d.random.next(), d.options.replicas + kSpareHosts), fault::Heal{}, 300, 4000);
    },
    [](Draft& d, Aim a) {
      if (a.replica != a.other) d.add(a.ms, fault::CutLink{a.replica, a.other}, fault::Heal{}, 300, 4000);
    },
    [](Draft& d, Aim a) { d.add(a.ms, fault::Clog{a.replica, a.other, d.random.between(100, 3000)}); },
    [](Draft& d, Aim a) { d.add(a.ms, fault::Swizzle{a.replica, d.random.between(100, 3000)}); },
    [](Draft& d, Aim a) { d.add(a.ms, fault::Heal{}); },
    [](Draft& d, Aim a) { d.add(a.ms, fault::Replay{d.random.between(10, 256)}); },
    [](Draft& d, Aim a) { d.add(a.ms, fault::SkewClock{a.replica, draw_offset_ms(d)}); },
    [](Draft& d, Aim a) { d.add(a.ms, fault::FreezeClock{a.replica}); },
    [](Draft& d, Aim a) { d.add(a.ms, fault::LyingClient{d.random.below(9 * 1024)}); },
    [](Draft& d, Aim a) { d.add(a.ms, fault::Impersonate{d.random.below(3)}); },
    [](Draft& d, Aim a) { d.add(a.ms, fault::SlowDisk{a.replica, d.random.between(30, 600)}); },
    [](Draft& d, Aim a) {
      d.add(a.ms, fault::ThinLink{a.replica, std::uint64_t{32} << d.random.below(6)}, fault::Heal{}, 1000, 8000);
    },
    draw_roll_back,
};

}  // namespace

fault::Split split_of(std::uint64_t sides, std::uint32_t hosts) {
  fault::Split split;
  for (std::uint32_t host = 0; host < hosts; ++host) {
    if ((sides >> host & 1) != 0) split.side.replicas.emplace(host);
  }
  return split;
}

void draw_faults(Draft& draft) {
  std::vector<DrawFault> kinds;
  for (const DrawFault kind : kFaultDraws) {
    if (draft.chooses(35)) kinds.push_back(kind);
  }
  if (kinds.empty()) return;

  for (std::uint64_t left = draft.random.between(3, draft.is_brutal ? 30 : 16); left > 0; --left) {
    const DrawFault draw = kinds[draft.random.below(kinds.size())];
    draw(draft, {draft.random.below(kFaultPhaseMs), draft.any_replica(), draft.any_replica()});
  }
}

void draw_hostility(Draft& draft, bool floods) {
  Random& random = draft.random;
  const std::map<std::uint32_t, std::string>& liars = draft.options.byzantine;
  for (std::uint64_t left = random.between(1, 4); left > 0; --left) {
    const std::uint64_t ms = random.below(kFaultPhaseMs / 2);
    ReplicaId sender = draft.any_replica();
    const std::uint64_t seed = random.next();
    if (!liars.empty() && random.percent(60))
      sender = ReplicaId(std::next(liars.begin(), static_cast<std::ptrdiff_t>(random.below(liars.size())))->first);
    draft.add(ms, floods ? fault::Fault(fault::Flood{sender, seed}) : fault::HostileFrames{sender, seed});
  }

  while (random.percent(35)) {
    const std::uint64_t ms = random.below(kFaultPhaseMs);
    const ReplicaId replica = draft.any_replica();
    draft.add(ms, fault::Stall{static_cast<fault::Stall::Which>(random.below(fault::Stall::kWords.size())), replica});
  }
  if (!random.percent(25)) return;
  const fault::StepClocks step{draw_offset_ms(draft)};
  draft.add(random.below(kFaultPhaseMs), step, fault::StepClocks{0}, 100, 5000);
}

void draw_donors(Draft& draft, bool keeps_strategies) {
  sim::ClusterOptions& o = draft.options;
  Random& random = draft.random;
  o.falsifies_chain = true;
  if (random.percent(50)) o.archive_retention = kShortRetention;  // then no replica can replay from the first slot
  for (auto& [id, strategy] : o.byzantine) {
    if (!keeps_strategies && lab_of(o.engine).find_strategy("bad-transfer") != nullptr && random.percent(50))
      strategy = "bad-transfer";
  }
}

void draw_damage(Draft& draft) {
  const sim::ClusterOptions& o = draft.options;
  Random& random = draft.random;
  const std::vector<Step> others = draft.faults;
  for (std::uint64_t left = random.between(1, 4); left > 0; --left) {
    std::uint64_t ms = random.below(kFaultPhaseMs);
    if (!others.empty() && random.percent(60)) ms = others[random.below(others.size())].when.value + random.below(600);
    const bool hits_all = random.percent(40), is_simultaneous = random.percent(50);
    const std::uint64_t hits = hits_all ? o.replicas : random.between(1, 3);
    for (std::uint32_t hit = 0; hit < hits; ++hit) {
      const ReplicaId replica = hits_all ? ReplicaId(hit) : draft.any_replica();
      draft.add(ms, fault::DamageStore{replica, random.between(1, 10), random.next()});
      if (random.percent(25)) {
        const fault::DamageStore again{replica, 3, random.next()};  // compilers evaluate arguments in different orders
        draft.add(ms + random.below(100), again);
      }
      if (!is_simultaneous) ms += random.below(300);
    }
    draft.faults_end_ms = std::max(draft.faults_end_ms, ms + 100);
  }
}

void draw_late_attempts(Draft& draft) {
  sim::ClusterOptions& o = draft.options;
  Random& random = draft.random;
  if (random.percent(40)) o.service.set(kIdempotencyWindow, random.between(1, 6));
  // A group that may be reconfigured needs valid settings. Any other gets an idempotency table that a few calls fill.
  const std::uint64_t small_table = o.may_change ? 65536 : random.between(300, 3000);
  if (random.percent(40)) o.service.set(kIdempotencyTableBytes, small_table);
  for (std::uint64_t left = random.between(6, 16); left > 0; --left) {
    const std::uint64_t ms = random.below(kFaultPhaseMs);
    draft.add(ms, fault::LateAttempt{draft.any_replica(), random.next()});
  }
}

}  // namespace breakwater::scenario
