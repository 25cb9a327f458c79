#include "bench/live/run_case.hpp"

#include <linux/magic.h>
#include <sys/vfs.h>

#include "app/admin/interrupts.hpp"
#include "app/admin/temporary_directory.hpp"
#include "bench/live/case_cluster.hpp"
#include "bench/live/group_meter.hpp"

namespace breakwater {

bool is_on_a_disk(const std::filesystem::path& dir) {
  struct statfs where{};
  return ::statfs(dir.c_str(), &where) == 0 && where.f_type != TMPFS_MAGIC && where.f_type != RAMFS_MAGIC;
}

bench::Measurement measure_case(const bench::BenchCase& bench_case, const BenchTiming& timing,
                                const std::filesystem::path& dir, const PrepareGroup& prepare) {
  const TemporaryDirectory temporary(dir);
  const LoadOptions options = load_options(bench_case, timing);
  const ClusterDir cluster = make_bench_cluster(bench_case, {options.clients, prepare != nullptr}, dir);
  bench::Measurement measured{bench_case, {}, {}, timing.open_loop_per_s.value_or(0)};
  try {
    LiveGroup group(cluster);
    slow_down_links(cluster, bench_case);
    if (prepare) prepare(group);
    BenchLoad load(cluster, options);
    GroupMeter(cluster, load, group.processes()).measure(measured, timing.at(bench_case));
  } catch (const ExperimentFailed& failed) {
    if (was_interrupted()) throw;
    measured.failure = failed.what();
  }
  return measured;
}

}  // namespace breakwater
