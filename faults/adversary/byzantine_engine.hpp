// The base of all lying engines, in either protocol. It forwards all input to a correct engine and rewrites the
// messages that the correct engine sends.
#pragma once

#include "core/quorum.hpp"
#include "faults/adversary/strategies.hpp"

namespace breakwater::adversary {

// Persists and executes exactly what the correct engine does. One thread.
class ByzantineEngine : public Engine {
 public:
  ByzantineEngine(std::unique_ptr<Engine> correct, const Strategy& strategy, ReplicaId self, const Quorums& quorums)
      : correct_(std::move(correct)), from_(strategy.from), self_(self), quorums_(quorums) {}

  std::optional<RejectReason> admit(const Message& message) const override { return correct_->admit(message); }
  std::optional<RejectReason> admit(const RequestHead& request) const override { return correct_->admit(request); }
  MessagePtr worth_checking(MessagePtr message) const override { return correct_->worth_checking(std::move(message)); }
  MessagePtr spare(MessagePtr message) const override { return correct_->spare(std::move(message)); }
  MessagePtr to_check_late() override { return correct_->to_check_late(); }
  bool notice(ClientId client, KeyVersion key, const Notice& notice) override {
    return correct_->notice(client, key, notice);
  }
  void keep_pace(const Timing& pace) override { correct_->keep_pace(pace); }
  bool has_used_up(const Message& message) const override { return correct_->has_used_up(message); }
  bool pays_debt(const Request& request) override { return correct_->pays_debt(request); }
  void step(Verified<MessagePtr> message) override {
    see(*message);
    correct_->step(std::move(message));
  }
  void convict(Verified<SignedLie> signed_lie) override { correct_->convict(std::move(signed_lie)); }
  void distrust(Verified<UnsignedLie> unsigned_lie) override { correct_->distrust(std::move(unsigned_lie)); }
  void submit(Verified<RequestPtr> request, bool relayed) override { correct_->submit(std::move(request), relayed); }
  void tick(AgreedTime wall_clock) override { correct_->tick(wall_clock); }
  void persisted(PersistToken token) override { correct_->persisted(token); }
  void executed(const Committed& slot, const Execution& execution) override { correct_->executed(slot, execution); }
  void end_at(SequenceNumber last) override { correct_->end_at(last); }
  void archive_begins(SequenceNumber first) override { correct_->archive_begins(first); }
  bool serves_reads() const override { return correct_->serves_reads(); }
  bool read(const Verified<RequestPtr>& request) override { return correct_->read(request); }
  void snapshot_loaded(SnapshotPtr snapshot) override { correct_->snapshot_loaded(std::move(snapshot)); }
  void fetched(SequenceNumber n, bool whole) override { correct_->fetched(n, whole); }
  void installed(bool installed) override { correct_->installed(installed); }
  EngineStatus status() const override { return correct_->status(); }
  std::optional<OpenSlot> open_slot() const override { return correct_->open_slot(); }
  std::optional<ReplicaId> redirect() const override { return correct_->redirect(); }
  std::vector<Held> held() const override { return correct_->held(); }

  Ready finish_round() final {
    Ready ready = correct_->finish_round();
    if (!lies_now_) lies_now_ = correct_->status().chosen.next() >= from_;
    std::vector<Outbound> honest = std::move(ready.send);
    ready.send.clear();
    for (Outbound& outbound : honest) rewrite(std::move(outbound), ready.send);
    if (lies_now_) volunteer(ready.send);
    return ready;
  }

 protected:
  // Puts the messages that replace `outbound` into `out`. Each new message waits for the same token as the honest one.
  virtual void rewrite(Outbound outbound, std::vector<Outbound>& out) = 0;
  // Adds messages that the liar sends on its own initiative. A second call without new input must add nothing, or the
  // loop never ends. An added message has no token, or the token of a message that the correct engine sent.
  virtual void volunteer(std::vector<Outbound>&) {}
  // Called with each incoming message before the correct engine gets it.
  virtual void see(const MessagePtr&) {}

  bool lies_at(SequenceNumber n) const { return n >= from_; }
  // For lies that are not tied to a slot. True once the group has reached the slot of the option `from`.
  bool lies_now() const { return lies_now_; }

  // Returns the message if it has type M and is this replica's own. Returns null for a forwarded message.
  template <class M>
  std::shared_ptr<const M> own(const Outbound& outbound) const {
    const auto message = std::dynamic_pointer_cast<const M>(outbound.message);
    return message != nullptr && message->sender() == self_ ? message : nullptr;
  }
  // Lists the replicas that `outbound` goes to.
  std::vector<ReplicaId> recipients(const Outbound& outbound) const {
    if (outbound.to) return {*outbound.to};
    std::vector<ReplicaId> others = quorums_.ids();
    std::erase(others, self_);
    return others;
  }
  // The later half of the other replicas, including the one in the middle, gets the false story.
  bool is_lied_to(ReplicaId other) const {
    const std::uint32_t place = quorums_.place_of(other) - (other > self_ ? 1 : 0);
    return place >= (quorums_.n - 1) / 2;
  }

  const std::unique_ptr<Engine> correct_;
  const SequenceNumber from_;
  const ReplicaId self_;

 private:
  const Quorums quorums_;
  bool lies_now_ = false;
};

}  // namespace breakwater::adversary
