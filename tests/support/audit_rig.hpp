// Stores of a group of four built by hand, with real signatures, for the audit to examine.
#pragma once

#include <boost/test/unit_test.hpp>
#include <map>
#include <memory>
#include <ostream>
#include <set>

#include "audit/audit.hpp"
#include "booking/booking_machine.hpp"
#include "crypto/batch.hpp"
#include "crypto/keys.hpp"
#include "pbft/evidence/evidence.hpp"
#include "pbft/evidence/proofs.hpp"
#include "pbft/messages.hpp"
#include "replica/application.hpp"
#include "store/memory_disk.hpp"
#include "tests/support/assertions.hpp"

namespace breakwater::audit {
inline std::ostream& operator<<(std::ostream& out, Verdict verdict) {
  const char* const names[] = {"safe", "violated", "indeterminate"};
  return out << names[static_cast<std::size_t>(verdict)];
}
}  // namespace breakwater::audit

namespace breakwater::audit::testing {

inline constexpr std::uint64_t kSecond = 1'000'000;
inline constexpr std::uint32_t kReplicas = 4;
inline const ClientId kOperator(0), kWriter(1), kOtherWriter(2);
inline const std::vector<std::uint32_t> kQuorum = {0, 1, 2};

inline Seed seed_of(std::uint8_t role, std::uint32_t id) {
  Seed seed;
  seed.bytes.fill(static_cast<std::uint8_t>(16 * role + id));
  return seed;
}

// The keys of a group of four, and what they sign.
class Keys {
 public:
  Keys() {
    roster = Roster(cluster);
    config.cluster = cluster;
    config.checkpoint_interval = 2;
    config.log_window = 4;
    for (std::uint32_t id = 0; id < kReplicas; ++id) {
      const SigningKey key = SigningKey::from_seed(seed_of(1, id));
      roster.add_replica(ReplicaId(id), key.public_key());
    }
    for (const ClientId id : {kOperator, kWriter, kOtherWriter}) {
      const SigningKey key = SigningKey::from_seed(seed_of(2, id.value));
      const ClientRole role = id == kOperator ? ClientRole::operator_role : ClientRole::writer;
      roster.add_client(id, {key.public_key(), role, id == kOtherWriter ? "other-desk" : std::string(name_of(role))});
    }
  }

  SignedStatement signed_by(std::uint32_t replica, Statement statement) const {
    statement.signer = config.signatory(ReplicaId(replica));
    return {statement, SigningKey::from_seed(seed_of(1, replica)).sign(statement.encode())};
  }

  RequestPtr request(ClientId client, std::uint64_t number, const booking::Command& command) const {
    Request request = make_request(client, RequestNumber(number), encode_commands({booking::encode(command)}), {});
    const SigningKey key = SigningKey::from_seed(seed_of(2, client.value));
    request.signature = key.sign(request_statement(cluster, request).encode());
    return std::make_shared<Request>(request);
  }

  Statement statement(StatementKind kind, std::uint64_t sequence, const Digest& digest, std::uint64_t view = 0) const {
    return without_signer({kind, cluster, {}, ViewNumber(view), SequenceNumber(sequence), digest});
  }

  Certificate certificate(const Statement& statement, const std::vector<std::uint32_t>& signers) const {
    Certificate out{statement, {}};
    for (const std::uint32_t id : signers) {
      out.entries.push_back({ReplicaId(id), signed_by(id, statement).signature});
    }
    return out;
  }

  Digest cluster{{7}};
  Roster roster;
  pbft::Config config;
};

// One replica's store, as a correct replica fills it.
struct ReplicaStore {
  ReplicaStore(const Keys& k, std::uint32_t replica)
      : keys(k), store(Store::open(disk, {k.cluster, ReplicaId(replica)}).value()) {
    BOOST_REQUIRE(store.claim().has_value());
  }
  ReplicaStore(const ReplicaStore&) = delete;
  ReplicaStore& operator=(const ReplicaStore&) = delete;

  void put(Table table, const Bytes& key, const Bytes& value) {
    const Record record{table, key, value};
    BOOST_REQUIRE(store.commit({&record, 1}).has_value());
  }
  void keep_root(std::uint64_t sequence, const Digest& root) {
    put(Table::roots, sequence_key(SequenceNumber(sequence)), {root.bytes.begin(), root.bytes.end()});
  }
  void forget_roots() {
    std::vector<Record> records;
    BOOST_REQUIRE(store.scan_keys(Table::roots, [&](ByteView key) {
      records.push_back({Table::roots, Bytes(key.begin(), key.end()), std::nullopt});
      return true;
    }));
    BOOST_REQUIRE(store.commit(records).has_value());
  }
  void keep_evidence(const pbft::Evidence& evidence) {
    put(Table::evidence, pbft::evidence_key(evidence), pbft::encode(evidence));
  }
  void forget_evidence(const pbft::Evidence& evidence) {
    const Record erased{Table::evidence, pbft::evidence_key(evidence), std::nullopt};
    BOOST_REQUIRE(store.commit({&erased, 1}).has_value());
  }
  // Records a commit for that slot in the journal, whether or not the replica learnt of the decision.
  void vote_on(std::uint64_t sequence) {
    put(Table::journal, Writer().u8('s').ordered_u64(sequence).u8('c').take(), to_bytes("a commit"));
  }
  // Keeps a slot with any certificate, valid or not.
  void keep(const Certificate& commits, const BatchPtr& batch) {
    const SequenceNumber n = commits.statement.sequence;
    put(Table::archive, sequence_key(n), pbft::encode_archived(commits, batch));
    application.apply({n, commits.statement.view, batch, keys.config.is_checkpoint(n)});
    if (keys.config.is_checkpoint(n)) keep_root(n.value, application.root());
  }
  void decide(std::uint64_t sequence, const BatchPtr& batch, const std::vector<std::uint32_t>& signers = kQuorum,
              std::uint64_t view = 0) {
    const Digest digest = batch == nullptr ? kNullDigest : batch->digest;
    keep(keys.certificate(keys.statement(StatementKind::commit, sequence, digest, view), signers), batch);
  }

  const Keys& keys;
  MemoryDisk disk;
  Store store;
  booking::BookingMachine machine;
  Application application{machine, keys.roster, {keys.config.checkpoint_interval, {}}};
};

inline booking::Reserve reserve_of_class(std::uint64_t number) {
  return {{{"V"}, std::nullopt, "C"}, std::to_string(number)};
}

// A group with a store per replica. Slot 1 of every history opens suites C-1 and C-2 of voyage V.
struct AuditRig {
  AuditRig() {
    for (std::uint32_t id = 0; id < kReplicas; ++id) replica_stores.push_back(std::make_unique<ReplicaStore>(keys, id));
    decide(1, batch(1, {keys.request(kOperator, 1, booking::Open{"V", "C", 2, {}})}));
  }

  static BatchPtr batch(std::uint64_t second, std::vector<RequestPtr> requests) {
    return make_batch(AgreedTime(second * kSecond), std::move(requests));
  }
  // All replicas decide the same batch.
  void decide(std::uint64_t sequence, const BatchPtr& decided) {
    for (const auto& replica_store : replica_stores) replica_store->decide(sequence, decided);
  }
  ReplicaStore& operator[](std::size_t id) { return *replica_stores[id]; }
  BatchPtr reservation(ClientId client, std::uint64_t number) const {
    return batch(2, {keys.request(client, 1, reserve_of_class(number))});
  }

  using AuditedStores = std::map<ReplicaId, AuditedStore>;
  AuditedStores audited_stores(const std::vector<std::uint32_t>& present = {0, 1, 2, 3}) const {
    AuditedStores stores;
    for (const std::uint32_t id : present) stores[ReplicaId(id)] = &replica_stores[id]->store;
    return stores;
  }
  Report run_audit(const std::vector<std::uint32_t>& present = {0, 1, 2, 3}) const {
    return audit_all(audited_stores(present));
  }
  Report audit_all(
      const AuditedStores& stores, const audit::OnProgress& progress = [](auto, auto) {},
      const std::vector<FormerStore>& former = {}, const UnreadableData& unread = {}) const {
    const Ed25519Checker checker(keys.roster);
    const ExecutionSettings execution{keys.config.checkpoint_interval, {}};
    const std::shared_ptr<const ProofChecker> signatures = pbft::make_proof_checker(checker, keys.config);
    return audit::run_audit({{keys.roster, pbft::kProofFormat, execution}, signatures}, stores, progress, former,
                            unread);
  }

  Keys keys;
  std::vector<std::unique_ptr<ReplicaStore>> replica_stores;
};

// Two prepares that contradict each other. A correct replica never signs both.
inline pbft::Evidence contradiction_of(const Keys& keys, std::uint32_t replica) {
  const auto prepare = [&](std::uint8_t digest) {
    return keys.signed_by(replica, keys.statement(StatementKind::prepare, 9, Digest{{digest}}));
  };
  return pbft::contradiction(prepare(1), prepare(2), {}).value();
}

inline std::string names(const std::set<ReplicaId>& replicas) {
  std::string out;
  for (const ReplicaId id : replicas) out += std::to_string(id.value) + " ";
  return out;
}

inline std::string sales(const std::vector<DoubleSale>& double_sold) {
  std::string out;
  for (const DoubleSale& sale : double_sold) {
    out += sale.suite.voyage + "/" + sale.suite.suite + ":";
    for (const booking::BookingId& id : sale.bookings) out += " " + id;
    out += ";";
  }
  return out;
}

}  // namespace breakwater::audit::testing
