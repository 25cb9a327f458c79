// Receipts of a running group. A receipt is a proof in a file, and checking it needs only the public keys.
#include <boost/test/unit_test.hpp>

#include "tests/integration/expectations.hpp"

namespace receipt_test {

namespace {

using namespace breakwater::testing;

ProcessResult verify(const std::filesystem::path& file, const ClusterRig& verifier) {
  return run_process(
      {BREAKWATER_PROGRAM, "receipt", "verify", file.string(), "--roster", verifier.cluster_file().string(), "--json"});
}

void expect_no_proof(const std::filesystem::path& file, const ClusterRig& verifier, const std::string& what) {
  const ProcessResult verdict = verify(file, verifier);
  BOOST_TEST(verdict.exit_code == 1, what << ": " << verdict);
  BOOST_TEST(verdict.json()["proves"] == false, what);
}

Words reserve(const std::string& suite, const std::string& booking, const std::filesystem::path& receipt) {
  return {"book", "reserve", "--voyage", "V1", "--suite", suite, "--booking", booking, "--receipt", receipt.string()};
}

void open_suites(const ClusterRig& rig) {
  rig.ask({"book", "--as", "operator", "open", "--voyage", "V1", "--class", "S", "--names", "S11,S12,S13,S14"});
}

}  // namespace

BOOST_AUTO_TEST_SUITE(receipt)

BOOST_AUTO_TEST_CASE(a_sale_is_proved_offline_and_its_file_is_canonical) {
  ClusterRig rig;
  rig.start();
  open_suites(rig);
  const std::filesystem::path file = rig.scratch_path("8841.bwr");
  const Json booked = rig.ask(reserve("S12", "8841", file));
  BOOST_TEST(booked["receipt"] == file.string());
  const ProcessResult again = rig.run(reserve("S13", "8842", file));  // must not overwrite the receipt or send anything
  BOOST_TEST(again.exit_code == 2, again);
  BOOST_TEST(again.err.contains("exists already"), again);
  const std::filesystem::path refusal = rig.scratch_path("refused.bwr");
  BOOST_TEST(rig.run(reserve("S12", "8843", refusal)).exit_code == 1);
  BOOST_TEST(verify(refusal, rig).json()["results"][0]["reason"] == "suite_taken");
  BOOST_TEST(rig.run(reserve("S13", "8842", rig.scratch_path("no such directory") / "r")).exit_code == 2);
  BOOST_TEST(rig.run({"book", "show", "--booking", "8842"}).exit_code == 1);
  rig.stop();

  const ProcessResult verdict = verify(file, rig);
  BOOST_TEST(verdict.exit_code == 0, verdict);
  const Json proof = verdict.json();
  BOOST_TEST(proof["client"] == "desk-1");
  BOOST_TEST(proof["request"] == booked["request"]);
  BOOST_TEST(proof["sequence"] == booked["sequence"]);
  BOOST_TEST(proof["commands"][0]["kind"] == "reserve");
  BOOST_TEST(proof["results"][0]["outcome"] == "accepted");
  BOOST_TEST(proof["results"][0]["result"]["suite"] == "S12");
  BOOST_TEST(proof["results"][0]["result"]["booking"] == "8841");
  BOOST_TEST(proof["results"][0]["result"]["owner"] == "desk-1");
  BOOST_TEST(proof["signers"].size() == 2u);

  const std::string original = read_file(file);
  const std::filesystem::path copy = rig.scratch_path("changed.bwr");
  for (std::size_t at = 0; at < original.size(); at += 7) {  // tests/unit/crypto/receipt_test.cpp flips every bit
    std::string changed = original;
    changed[at] = static_cast<char>(changed[at] ^ (1 << (at % 8)));
    write_file(copy, changed);
    expect_no_proof(copy, rig, "byte " + std::to_string(at) + " changed");
  }
  for (const std::string& changed : {original + '\0', original.substr(1), original + original, std::string(),
                                     original.substr(0, original.size() - 1)}) {
    write_file(copy, changed);
    expect_no_proof(copy, rig, std::to_string(changed.size()) + " bytes");
  }
  expect_no_proof(rig.scratch_path("no such file"), rig, "no file");
  expect_no_proof(rig.dir(), rig, "a directory");
  expect_no_proof("/dev/zero", rig, "an endless file");
  ClusterRig other_cluster;
  expect_no_proof(file, other_cluster, "another group");
}

BOOST_AUTO_TEST_CASE(a_replica_that_lies_to_clients_causes_no_false_receipt) {
  ClusterRig rig{{"--fault-injection"}};
  rig.start({"--byzantine", "2=lie-to-clients"});
  open_suites(rig);
  for (const std::string suite : {"S11", "S12", "S13", "S14"}) {  // each kind of lie once
    const std::filesystem::path file = rig.scratch_path(suite);
    const Json booked = rig.ask(reserve(suite, "88" + suite.substr(1), file));
    const ProcessResult verdict = verify(file, rig);
    BOOST_TEST(verdict.exit_code == 0, verdict);
    const Json proof = verdict.json();
    BOOST_TEST(proof["results"][0]["result"]["suite"] == suite);
    BOOST_TEST(proof["sequence"] == booked["sequence"]);
    for (const Json& signer : proof["signers"]) BOOST_TEST(signer != 2);
  }
}

BOOST_AUTO_TEST_CASE(a_raft_group_gives_none_and_says_why) {
  ClusterRig rig({"--engine", "raft"});
  rig.start();
  open_suites(rig);
  const std::filesystem::path file = rig.scratch_path("none.bwr");
  const ProcessResult refused = rig.run(reserve("S12", "8841", file));
  BOOST_TEST(refused.exit_code == 2, refused);
  BOOST_TEST(refused.err.contains("sign nothing"), refused);
  BOOST_TEST(!std::filesystem::exists(file));
  BOOST_TEST(rig.run({"book", "show", "--booking", "8841"}).exit_code == 1);  // nothing was sent
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace receipt_test
