// A primary that equivocates: nothing is sold twice, nobody waits in vain, and its own signatures convict it.
#include <algorithm>
#include <boost/test/unit_test.hpp>

#include "tests/integration/expectations.hpp"

namespace pbft_byzantine_test {

namespace {

using namespace breakwater::testing;

std::vector<std::filesystem::path> evidence_files(const Json& report) {
  std::vector<std::filesystem::path> files;
  for (const Json& evidence : report["evidence"]) files.emplace_back(evidence["file"].get<std::string>());
  return files;
}

ProcessResult verify(const std::filesystem::path& file, const ClusterRig& verifier) {
  return run_process({BREAKWATER_PROGRAM, "evidence", "verify", file.string(), "--roster",
                      verifier.cluster_file().string(), "--json"});
}

// A group that was lied to.
struct AttackedGroup {
  ClusterRig rig{{"--fault-injection"}};
  std::vector<std::filesystem::path> files;

  explicit AttackedGroup(int commands) {
    rig.start({"--byzantine", "0=equivocate:from=5"});
    const std::filesystem::path trace = rig.trace(1, commands);
    expect_all_answered(rig.run({"replay", trace.string(), "--desks", "8", "--json"}), commands);
    files = evidence_files(expect_safe(rig));
    BOOST_REQUIRE(!files.empty());
  }
};

// Expects that the changed evidence `content` convicts nobody. `change` describes the change.
void expect_no_conviction(const ClusterRig& rig, std::string content, const std::string& change) {
  const std::filesystem::path copy = rig.scratch_path("changed.bwe");
  write_file(copy, content);
  const ProcessResult verdict = verify(copy, rig);
  BOOST_TEST(verdict.exit_code == 1, change << ": " << verdict);
  BOOST_TEST(verdict.json()["convicts"] == false, change);
}

}  // namespace

BOOST_AUTO_TEST_SUITE(liar)

BOOST_AUTO_TEST_CASE(an_equivocating_primary_is_survived_and_convicted) {
  const AttackedGroup lied(400);
  const ClusterRig& rig = lied.rig;
  BOOST_TEST(expect_safe(rig)["accused"] == Json::array({0}));

  ClusterRig other_cluster;  // another group, which knows nothing of these signatures
  for (const std::filesystem::path& file : lied.files) {
    BOOST_TEST(file.is_absolute());
    const ProcessResult verdict = verify(file, rig);
    BOOST_TEST(verdict.exit_code == 0, verdict);
    BOOST_TEST(verdict.json()["convicts"] == true);
    BOOST_TEST(verdict.json()["accused"] == 0);
    const ProcessResult elsewhere = verify(file, other_cluster);
    BOOST_TEST(elsewhere.exit_code == 1, elsewhere);
    BOOST_TEST(elsewhere.json()["convicts"] == false);
  }
}

BOOST_AUTO_TEST_CASE(evidence_is_canonical) {
  const AttackedGroup lied(200);
  const ClusterRig& rig = lied.rig;
  const auto size = [](const std::filesystem::path& file) { return std::filesystem::file_size(file); };
  const std::string original = read_file(std::ranges::min(lied.files, {}, size));
  BOOST_REQUIRE(!original.empty());

  // Limits the runs of the program. In a larger file, only every second or third byte is tried.
  constexpr std::size_t kMaxRuns = 400;
  for (std::size_t at = 0; at < original.size(); at += original.size() / kMaxRuns + 1) {
    std::string changed = original;
    changed[at] = static_cast<char>(changed[at] ^ (1 << (at % 8)));
    expect_no_conviction(rig, changed, "byte " + std::to_string(at) + " changed");
  }
  expect_no_conviction(rig, original + '\0', "a byte added");
  expect_no_conviction(rig, original.substr(0, original.size() - 1), "the last byte removed");
  expect_no_conviction(rig, original.substr(1), "the first byte removed");
  expect_no_conviction(rig, original + original, "said twice");
  expect_no_conviction(rig, "", "emptied");
  const ProcessResult missing = verify(rig.scratch_path("no such file"), rig);
  BOOST_TEST(missing.exit_code == 1, missing);
}

// Convictions outlive the lie, because the honest replicas store them.
BOOST_AUTO_TEST_CASE(a_conviction_stays_after_the_replica_stops_lying) {
  const AttackedGroup lied(200);
  const ClusterRig& rig = lied.rig;
  rig.stop();
  rig.start();
  expect_agreement(rig);
  BOOST_TEST(expect_safe(rig)["accused"] == Json::array({0}));
  BOOST_TEST(rig.status()["replicas"][0]["byzantine"].is_null());
  expect_all_answered(rig.run({"replay", rig.trace(2, 50).string(), "--desks", "4", "--json"}), 50);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace pbft_byzantine_test
