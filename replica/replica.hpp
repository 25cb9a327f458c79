// A Replica joins a consensus engine, a store and the application. It has no socket and no clock, so both a process
// (node/) and the simulator (lab/sim/) can run it.
#pragma once

#include "replica/archive_quota.hpp"
#include "replica/participant.hpp"
#include "store/damage/remains.hpp"

namespace breakwater {

class Replica final : public Participant {
 public:
  // Loads the last checkpoint, applies the archived slots after it, and creates the engine from its journal. An error
  // names the damage. The store then cannot be trusted, and the replica does not start. A store that has losses needs
  // a Repairer.
  static std::expected<std::unique_ptr<Replica>, StoreError> recover(const ReplicaParts& parts);

  using Participant::admit;
  std::optional<RejectReason> admit(const RequestHead& request) const override;
  // An input. Answers from the session table, passes the request to the engine, or redirects the client.
  // Returns whether the engine took it.
  bool request(Verified<RequestPtr> request);
  // These pass on what a client's request authenticator says; see the methods of the same names in Engine.
  void expect_request(const RequestKey& request, ReplicaId receiver);
  void add_request_auth(ClientId client, KeyVersion key, const RequestAuth& request_auth);
  // Checks the client signatures that the engine had put off, and now wants checked. Call it before each tick.
  void verify_deferred(const GateAuthenticator& gate);
  std::expected<void, StoreError> enter(const ReplicaParts& parts) override;

  const GroupState& group() const { return application_.group(); }
  // The slot and root of the latest readiness check, if this process has executed it.
  const std::optional<Fetch>& state_at_readiness_check() const { return at_readiness_check_; }
  // See leaves_in_memory().
  std::vector<Record> leaves_for(std::span<const Hole> holes);
  Digest state_digest() { return application_.root(); }
  const Application& application() const { return application_; }
  // How far agreed time is ahead of this replica's clock. No hold or lease ends until the clock has caught up.
  std::uint64_t time_ahead_us() const {
    const std::uint64_t agreed = application_.now().value;
    return wall_clock_.value == 0 || agreed < wall_clock_.value ? 0 : agreed - wall_clock_.value;
  }

 private:
  explicit Replica(const ReplicaParts& parts);
  std::expected<void, StoreError> restore();
  std::expected<void, StoreError> load_leaves();
  std::expected<void, StoreError> create_engine();
  void record_group_changes(bool has_checkpoint);
  std::optional<RejectReason> refusal_of_relay(const Message& message) const override;
  bool step_engine(Verified<MessagePtr> message) override;

  std::expected<SequenceNumber, PersistError> persist(std::span<const Record> records) override;
  Execution execute(const Committed& slot) override;
  Digest checkpoint(SequenceNumber sequence);
  void answer(const RequestPtr& read) override;
  std::expected<bool, PersistError> install(const Install& install) override;
  std::expected<bool, PersistError> reload(const Snapshot& snapshot);
  void answer(const Application::Answer& answer, ViewNumber view);
  void resend_reply(const RequestPtr& request);
  Reply reply_for(const Request& request, ReplyStatus status, ViewNumber view) const;
  bool may_be_read(const Request& request) const;
  void send_refusal(const Request& request, ReplyStatus status);
  void sign_results(const std::vector<Application::Answer>& answers, SequenceNumber sequence);
  void reply_to(const std::vector<Application::Answer>& answers, SequenceNumber sequence);

  // The signed results of a recent slot. With these, the reply to a retry can also be part of a receipt.
  struct SlotProof {
    MerkleTree results;
    std::map<std::pair<ClientId, RequestNumber>, std::uint32_t> leaf_index;  // the index of each request's leaf
    Signature signature;
  };

  std::optional<ReplicaParts> parts_;  // always set; optional only so that enter() can replace it
  Application application_;
  std::map<SequenceNumber, SlotProof> proofs_;  // of the last kProofsKept slots
  std::optional<Fetch> at_readiness_check_;
  std::optional<ArchiveQuota> archive_quota_;
  SequenceNumber archive_start_;  // archive_quota_ has dropped the slots below this one
};

}  // namespace breakwater
