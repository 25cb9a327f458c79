// The verification pool, its size, and what an engine makes of its results.
#include "node/verification/pool.hpp"

#include <boost/test/unit_test.hpp>

#include "crypto/batch.hpp"
#include "node/host/hosted_engine.hpp"
#include "node/os/scheduling.hpp"
#include "node/os/system_environment.hpp"
#include "tests/support/assertions.hpp"
#include "tests/support/scratch.hpp"

namespace breakwater::verification_pool_test {
namespace {

using Entry = VerificationPool::Entry;
constexpr ClientId kClient(1);

ClusterConfig four_replicas() {
  ClusterConfig config;
  config.engine = "pbft";
  for (std::uint32_t id = 0; id < 4; ++id) config.replicas[ReplicaId(id)] = {};
  return config;
}

struct PoolRig {
  PoolRig() {
    roster.add_client(kClient, {key.public_key(), ClientRole::writer});
    pool.resize(3);
  }

  void push(std::uint64_t number, const SigningKey& signer, const std::vector<Bytes>& commands = {to_bytes("c")}) {
    Request request = make_request(kClient, RequestNumber(number), encode_commands(commands), {});
    request.signature = signer.sign(request_statement(cluster.cluster, request).encode());
    pool.push({std::make_shared<const Request>(request), engine.check_for(request)});
  }
  std::vector<Entry> take_all() {
    std::vector<Entry> all;
    while (!pool.empty()) {
      pool.wait();
      std::ranges::move(pool.take(), std::back_inserter(all));
    }
    return all;
  }
  bool is_authentic(const Entry& entry) { return engine.authenticate(entry.request, entry.check).has_value(); }
  static bool has_run(const Entry& entry) { return entry.check->result() != SignatureCheck::Result::not_run; }

  const SigningKey key = SigningKey::from_seed(Seed{{7}}), other_key = SigningKey::from_seed(Seed{{8}});
  ClusterConfig cluster = four_replicas();
  Roster roster = cluster.roster();
  HostedEngine engine{system_environment(), cluster, cluster.chain().latest(), ReplicaId(1), Seed{{1}}, roster};
  VerificationPool pool;
};

BOOST_AUTO_TEST_SUITE(verification_pool)

BOOST_FIXTURE_TEST_CASE(requests_keep_their_order_and_are_verified_once, PoolRig) {
  for (std::uint64_t n = 0; !pool.is_full(); ++n) push(n, n % 5 == 0 ? other_key : key);
  BOOST_TEST(pool.holds({kClient, RequestNumber(3)}));

  const std::vector<Entry> all = take_all();
  BOOST_TEST(all.size() == 3 * VerificationPool::kMaxRequestsPerThread);
  for (std::uint64_t n = 0; n < all.size(); ++n) {
    BOOST_TEST(all[n].request->number.value == n);
    BOOST_TEST(has_run(all[n]));
    BOOST_TEST(is_authentic(all[n]) == (n % 5 != 0));
  }
  BOOST_TEST(engine.signatures_verified() == all.size());
}

BOOST_FIXTURE_TEST_CASE(large_requests_fill_it_sooner, PoolRig) {
  const std::vector<Bytes> commands(8, Bytes(kMaxCommandBytes));
  for (int round = 0; round < 2; ++round) {
    for (std::uint64_t n = 0; !pool.is_full(); ++n) push(n, key, commands);
    BOOST_TEST(take_all().size() == VerificationPool::kMaxBytes / (8 * kMaxCommandBytes));
  }
}

BOOST_FIXTURE_TEST_CASE(a_lone_request_waits_for_no_worker, PoolRig) {
  for (const bool is_genuine : {true, false}) {
    push(1, is_genuine ? key : other_key);
    pool.dispatch();
    const Entry entry = pool.take().at(0);
    BOOST_TEST(!has_run(entry));
    BOOST_TEST(is_authentic(entry) == is_genuine);
  }
}

BOOST_FIXTURE_TEST_CASE(a_new_size_loses_no_request, PoolRig) {
  for (const std::size_t threads : {1, 4, 0}) {
    for (std::uint64_t n = 0; n < 60; ++n) push(n, key);
    pool.resize(threads);
    BOOST_TEST(pool.threads() == threads);
    BOOST_TEST(std::ranges::count_if(take_all(), [&](const Entry& entry) { return is_authentic(entry); }) == 60);
  }

  pool.resize(1);
  for (std::uint64_t n = 0; n < 60; ++n) push(n, key);  // the destructor meets running tasks
}

BOOST_FIXTURE_TEST_CASE(a_result_counts_only_for_its_request_and_its_key, PoolRig) {
  push(1, key);
  push(2, other_key);
  const std::vector<Entry> all = take_all();
  BOOST_TEST(!is_authentic({all[1].request, all[0].check}));

  roster.add_client(kClient, {other_key.public_key(), ClientRole::writer});
  BOOST_TEST(!is_authentic(all[0]));
  BOOST_TEST(is_authentic(all[1]));
}

BOOST_AUTO_TEST_CASE(the_cores_or_the_setting_give_the_threads) {
  struct Case {
    std::uint32_t cores, setting = 0, threads;
  };
  const Case cases[] = {
      {.cores = 1, .threads = 0},
      {.cores = 2, .threads = 2},
      {.cores = 64, .threads = 4},
      {.cores = 1, .setting = 3, .threads = 3},
      {.cores = 1, .setting = 64, .threads = 16},
  };
  for (const Case& c : cases) BOOST_TEST(verification_threads(c.setting, c.cores) == c.threads);
}

BOOST_AUTO_TEST_CASE(the_lowest_quota_of_the_cgroups_counts) {
  constexpr std::uint32_t kNone = 999;
  struct Case {
    std::string cgroups;
    std::map<std::string, std::string> files;
    std::uint32_t cores;
  };
  const Case cases[] = {
      {"", {}, kNone},
      {"0::/\n", {{"cpu.max", "max 100000"}}, kNone},
      {"0::/\n", {{"cpu.max", "50000 100000"}}, 0},
      {"0::/a/b:c\n", {{"a/cpu.max", "350000 100000"}, {"a/b:c/cpu.max", "800000 100000"}}, 3},
      {"0::/a/b:c\n", {{"a/cpu.max", "max 100000"}, {"a/b:c/cpu.max", "800000 100000"}}, 8},
      {"2:cpu,cpuacct:/hidden\n0::/\n", {{"cpu/cpu.cfs_quota_us", "2000"}, {"cpu/cpu.cfs_period_us", "1000"}}, 2},
      {"2:cpu:/\n", {{"cpu/cpu.cfs_quota_us", "-1"}, {"cpu/cpu.cfs_period_us", "1000"}}, kNone},
  };
  for (const Case& c : cases) {
    const testing::Scratch root;
    const auto write = [&](const std::string& name, const std::string& text) {
      std::filesystem::create_directories((root.path() / name).parent_path());
      std::ofstream(root.path() / name) << text;
    };
    write("proc/self/cgroup", c.cgroups);
    for (const auto& [name, text] : c.files) write("sys/fs/cgroup/" + name, text);
    BOOST_TEST(cpu_quota(root.path()).value_or(kNone) == c.cores);
  }
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::verification_pool_test
