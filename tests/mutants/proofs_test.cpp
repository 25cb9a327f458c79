// Directed scenarios for mutants of what proofs prove.
#include <boost/test/unit_test.hpp>

#include "tests/mutants/fixture.hpp"
#include "tests/support/audit_rig.hpp"

namespace breakwater::testing::proofs_test {

BOOST_AUTO_TEST_SUITE(directed)

// Three liars say that they prepared a batch with a request that nobody signed. The honest primary of the next view
// repeats its digest.
BOOST_AUTO_TEST_CASE(repeating_convicts) {
  using namespace pbft;
  const audit::testing::Keys keys;
  const Request request = make_request(ClientId(1), RequestNumber(1), encode_commands({to_bytes("book")}), {});
  const BatchPtr batch = make_batch(AgreedTime(1), {std::make_shared<const Request>(request)});
  const auto by_honest = [&](StatementKind kind, std::uint64_t n, const Digest& digest) {
    return keys.signed_by(1, keys.statement(kind, n, digest, 1));
  };
  const SignedStatement repeated = by_honest(StatementKind::pre_prepare, 1, batch->digest);
  NewView::Body body{{}, {repeated}};
  const Bytes encoded = encode_body(body);
  const NewView new_view(by_honest(StatementKind::new_view, 0, new_view_body_digest(encoded)), std::move(body),
                         encoded);
  const Evidence evidence{EvidenceKind::forged_request, repeated, std::nullopt, batch->encoded,
                          encode_transcript(new_view)};
  if (verify(evidence, Ed25519Checker(keys.roster), keys.config)) {
    BOOST_ERROR("violated: an honest primary is convicted for what others say that they prepared");
  }
}

// A suite was sold twice, and one of its customers cancelled before anybody looked.
BOOST_AUTO_TEST_CASE(audit_last_owner) {
  using namespace audit::testing;
  AuditRig cluster;
  cluster[2].decide(2, cluster.reservation(kWriter, 11), {0, 1, 2});
  cluster[2].decide(3, AuditRig::batch(3, {cluster.keys.request(kWriter, 2, booking::Cancel{"11"})}), {0, 1, 2});
  cluster[3].decide(2, cluster.reservation(kOtherWriter, 12), {0, 1, 3});
  cluster[3].decide(3, nullptr, {0, 1, 3});
  if (sales(cluster.run_audit().double_sold) != "V/C-1: 11 12;") BOOST_ERROR("violated: a double sale is not shown");
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace breakwater::testing::proofs_test
