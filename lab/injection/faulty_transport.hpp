// A decorator of a replica's transport. It cuts links, and delays or loses the frames that pass.
#pragma once

#include "lab/injection/link_faults.hpp"
#include "node/os/clocks.hpp"
#include "replica/reconfig/configuration.hpp"

namespace breakwater {

// Gets the frames that arrive, and decides which of them the handler `next` gets, and when.
class FrameFilter {
 public:
  using ReplicaHandler = ReplicaTransport::ReplicaHandler;
  using ClientHandler = ReplicaTransport::ClientHandler;

  virtual ~FrameFilter() = default;
  virtual void receive(const FromReplica& from, ByteView frame, const ReplicaHandler& next) = 0;
  virtual void receive(const FromClient& from, ByteView frame, const ClientHandler& next) = 0;
  // Passes on the frames that it has held back until `now`. Returns whether there were any.
  virtual bool release(LinkFaults::Clock::time_point now, const ReplicaHandler& next_of_replica,
                       const ClientHandler& next_of_client) = 0;
};

// The answers to an operator's queries always pass. Otherwise nobody could heal a cut. One thread.
class FaultyTransport final : public ReplicaTransport {
 public:
  // `config` is what `inner` was prepared with.
  // `filter` gets the frames that arrive, and must outlive the last poll().
  FaultyTransport(std::unique_ptr<ReplicaTransport> inner, ReplicaTransportConfig config, FrameFilter& filter,
                  Clocks clocks, std::uint64_t seed)
      : inner_(std::move(inner)),
        config_(std::move(config)),
        filter_(filter),
        clocks_(std::move(clocks)),
        links_(seed) {}

  LinkFaults& links() { return links_; }
  // From now on, the twin of `peer` (a second process with its key, on `port`) gets the same frames as `peer` does.
  std::optional<TransportError> add_twin(const Member& peer, std::uint16_t port);

  void send(ReplicaId to, ByteView frame) override;
  void reply(const ClientRoute& route, ByteView frame) override;
  std::size_t poll(std::chrono::microseconds timeout, std::size_t max_frames, const ReplicaHandler& on_replica,
                   const ClientHandler& on_client) override;
  std::optional<TransportError> renew(ReplicaTransportConfig config, ByteView final_frame) override;
  void admit_clients(const std::map<ClientId, TransportPublicKey>& clients) override;

  std::optional<TransportError> listen() override { return inner_->listen(); }
  bool takes(const ClientRoute& route, std::size_t bytes) override { return inner_->takes(route, bytes); }
  void disconnect(ClientId id, std::chrono::milliseconds duration) override { inner_->disconnect(id, duration); }
  void disconnect(ReplicaId id, std::chrono::milliseconds duration) override { inner_->disconnect(id, duration); }
  ReceiveOverhead take_overhead() override { return inner_->take_overhead(); }
  void flush() override { inner_->flush(); }
  LinkFaults::Clock::time_point due() const override { return links_.due(); }
  const TransportCounters& counters() const override { return inner_->counters(); }
  ReplicaSet open_links() const override { return inner_->open_links(); }
  std::map<ReplicaId, std::chrono::microseconds> round_trips() const override { return inner_->round_trips(); }
  void replace_link(ReplicaId peer) override { inner_->replace_link(peer); }
  std::set<ReplicaId> with_other_wire_version() const override { return inner_->with_other_wire_version(); }
  ReplicaSet closed_links() const override { return inner_->closed_links(); }

 private:
  void send_held_frames(LinkFaults::Clock::time_point until);
  void drop_frames_of_replaced_keys(const std::map<ClientId, TransportPublicKey>& next);

  const std::unique_ptr<ReplicaTransport> inner_;
  ReplicaTransportConfig config_;  // the latest that `inner_` has got
  FrameFilter& filter_;
  Clocks clocks_;
  LinkFaults links_;
};

}  // namespace breakwater
