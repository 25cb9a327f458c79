// Receipts, evidence and checkpoints from a later configuration, for a reader who trusts an earlier one.
#include <boost/test/unit_test.hpp>

#include "audit/export/export_file.hpp"
#include "audit/store_report.hpp"
#include "pbft/journal_records.hpp"
#include "sdk/verify/proofs.hpp"
#include "tests/support/assertions.hpp"
#include "tests/support/chain_rig.hpp"

namespace breakwater::audit::proof_envelope_test {
namespace {

using namespace testing;

// Raft decides slots 1 and 2, PBFT slots 3 to 5, and PBFT with other keys the rest.
struct ThreeConfigurations : ChangingGroup {
  ThreeConfigurations() : ChangingGroup("raft") {
    decide(sale(kWriter, 11));
    change_to("pbft");
    decide_up_to(5);
    change_to("pbft");
  }
  const ChainEntry& chain_entry(std::size_t number) const { return chain.entries()[number - 1]; }
};

Bytes receipt_in(const ChainEntry& chain_entry, std::uint64_t slot) {
  const Bytes body = encode_commands({to_bytes("reserve")});
  const std::vector<Bytes> results = {to_bytes("yours")};
  const MerkleTree tree({result_leaf(kWriter, RequestNumber(3), request_body_digest(body), results)});
  const Certificate replies =
      certified_in(chain_entry, StatementKind::reply, SequenceNumber(slot), tree.root(), {0, 2});
  return encode(Receipt{kWriter, RequestNumber(3), body, results, tree.path(0), replies});
}

std::string refusal_of_receipt(const Bytes& file, Chain trusted) {
  const auto opened = open_receipt(file, trusted);
  if (!opened) return opened.error();
  const auto verified = verify(*opened, trusted);
  return verified ? "" : verified.error();
}

bool convicts(const Bytes& file, Chain trusted) {
  const auto opened = open_evidence(file, trusted);
  return opened && verify(*opened, trusted, {});
}

std::string refusal(const ExportFile& file, const Chain& trusted) {
  return refusal_of(decode_export(encode(file)).value(), trusted).value_or("");
}

BOOST_AUTO_TEST_SUITE(proof_envelopes)

BOOST_AUTO_TEST_CASE(a_receipt_holds_for_an_older_and_a_newer_reader) {
  const ThreeConfigurations group;
  const Bytes file = with_reconfigurations(group.chain, group.chain_entry(2), receipt_in(group.chain_entry(2), 4));
  for (const ChainEntry& known : group.chain.entries())
    BOOST_TEST(refusal_of_receipt(file, group.chain.up_to(known)) == "");
}

BOOST_AUTO_TEST_CASE(a_receipt_counts_only_in_its_own_configuration) {
  const ThreeConfigurations group;
  const auto refusal = [&](std::size_t carried, std::size_t signers, std::uint64_t slot) {
    return refusal_of_receipt(
        with_reconfigurations(group.chain, group.chain_entry(carried), receipt_in(group.chain_entry(signers), slot)),
        group.chain);
  };
  BOOST_TEST(refusal(2, 2, 5) == "");
  BOOST_TEST(refusal(2, 2, 6) == "configuration 2 signed it, but slot 6 belongs to configuration 3");
  BOOST_TEST(refusal(3, 3, 5) == "configuration 3 signed it, but slot 5 belongs to configuration 2");
  BOOST_TEST(refusal(3, 2, 4) == "it is about another cluster");
  BOOST_TEST(refusal(1, 1, 1) == "configuration 1 signs no replies: its engine is raft");
}

BOOST_AUTO_TEST_CASE(evidence_counts_only_with_its_own_reconfigurations) {
  const ThreeConfigurations group;
  const auto file = [&](std::size_t carried, std::size_t signer) {
    return with_reconfigurations(group.chain, group.chain_entry(carried),
                                 pbft::encode(contradiction_in(group.chain_entry(signer), 1)));
  };
  BOOST_TEST(convicts(file(2, 2), group.first));
  BOOST_TEST(convicts(file(2, 2), group.chain));
  BOOST_TEST(!convicts(file(3, 2), group.chain));
  BOOST_TEST(!convicts(file(1, 1), group.chain));
}

BOOST_AUTO_TEST_CASE(any_changed_byte_is_refused) {
  const ThreeConfigurations group;
  const Bytes receipt = with_reconfigurations(group.chain, group.chain_entry(2), receipt_in(group.chain_entry(2), 4));
  const Bytes evidence =
      with_reconfigurations(group.chain, group.chain_entry(2), pbft::encode(contradiction_in(group.chain_entry(2), 1)));
  const auto flipped = [](Bytes bytes, std::size_t i) {
    bytes[i] ^= 1;
    return bytes;
  };
  for (std::size_t i = 0; i < receipt.size(); ++i)
    BOOST_TEST(refusal_of_receipt(flipped(receipt, i), group.chain) != "");
  for (std::size_t i = 0; i < evidence.size(); ++i) BOOST_TEST(!convicts(flipped(evidence, i), group.first));
}

BOOST_AUTO_TEST_CASE(a_reconfiguration_certifies_the_checkpoint_at_its_slot) {
  ChangingGroup group("raft");
  group.change_to("pbft");
  ExportFile file = make_export(group[1].store, group.first).value();
  BOOST_TEST(file.reconfiguration() != nullptr);
  BOOST_TEST(file.engine == "raft");
  BOOST_TEST(refusal(file, group.first) == "");
  BOOST_TEST(read_store(group.group(group.first), group[1].store).checkpoint_is_certified);
  file.slot = to_bytes("invented");
  BOOST_TEST(refusal(file, group.first) == "it carries a last slot that its reconfiguration does not vouch for");
  file.slot.clear();
  file.root.bytes[0] ^= 1;
  BOOST_TEST(refusal(file, group.first) == "configuration 2 began with another state");
  file.reconfigurations[0].root = file.root;
  BOOST_TEST(refusal(file, group.first) == "its configuration 2 lacks a valid end certificate of configuration 1");
}

BOOST_AUTO_TEST_CASE(a_later_checkpoint_becomes_the_store_of_a_learner) {
  ThreeConfigurations group;
  group.decide_up_to(8);
  const Certificate stable =
      certified_in(group.chain_entry(3), StatementKind::checkpoint, group.last, group[0].application.root());
  ChangingGroup::write(group[0], pbft::journal::record_of(pbft::journal::Stable{stable}));
  const ExportFile file = make_export(group[0].store, group.first).value();
  BOOST_TEST(refusal(file, group.first) == "");
  MemoryDisk disk;
  Store store = Store::open(disk, {group.keys.cluster, ReplicaId(7)}).value();
  BOOST_REQUIRE(fill(store, file, group.first));
  BOOST_TEST(membership_of(store).value() == (MembershipRecord{group.chain_entry(3).name, false, SequenceNumber(0)}));
  BOOST_TEST(reconfigurations_of(store).value().size() == 2u);
  BOOST_TEST(read_store(group.group(group.first), store).problems.empty());
}

BOOST_AUTO_TEST_CASE(a_reconfiguration_that_the_readers_chain_refutes_is_refused) {
  for (const std::uint64_t real_end : {1, 3}) {
    ChangingGroup real("pbft"), forged("pbft");
    real.decide_up_to(real_end);
    real.change_to("raft");
    forged.change_to("pbft");
    const ExportFile file = make_export(forged[0].store, forged.first).value();
    BOOST_TEST(refusal(file, real.first) == "");
    BOOST_TEST(refusal(file, real.chain).starts_with("it carries another end of configuration 1"));
  }
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::audit::proof_envelope_test
