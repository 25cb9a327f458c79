// Starts a replica whose store holds no promises yet: it asks its peers, joins the group, and begins to work.
#pragma once

#include "app/node/engines/engine_adapter.hpp"
#include "app/node/startup/history_probe.hpp"
#include "replica/replica.hpp"
#include "store/start_mark.hpp"

namespace breakwater {

// One thread. The parts must outlive this object.
class Bootstrap {
 public:
  struct Parts {
    ReplicaId self;
    Quorums quorums;
    const ProtocolSettings& protocol;
    Store& store;
    const EngineAdapter& adapter;
    MessageSender& message_sender;
    std::string lost_store_advice = {};  // tells the operator how to fix a lost store
  };
  Bootstrap(Parts parts, bool has_joined);

  // Handles a peer's message. The caller guarantees that the channel authenticated the sender.
  void heard(const Message& message);
  // Advances one tick. Returns true once the replica may begin to work and its store has recorded that. Fails like
  // Store::commit(), except that it waits if the disk is full.
  std::expected<bool, StoreError> tick();

  // Returns one line that says why the replica may not join, and how to fix that.
  std::optional<std::string> why_refused() const;
  std::string waiting_for() const;

 private:
  void ask() { parts_.message_sender.send(std::nullopt, parts_.adapter.question(probe_.has_joined())); }
  // Returns false if the disk is full.
  std::expected<bool, StoreError> is_recorded(std::expected<void, StoreError> done);

  Parts parts_;
  HistoryProbe probe_;
  std::optional<StoreError> disk_full_;  // set while the disk is full
};

}  // namespace breakwater
