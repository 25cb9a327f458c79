// A Byzantine party sends frames to any of the others: once, for a while, or without end.
#pragma once

#include "lab/sim/adversary/frame_forger.hpp"

namespace breakwater::sim {

// One move of the adversary. A seed decides the victims, the frames, their size and their pace. A liar may also damage
// the frames that its own node sends. Callbacks point to the object, so it must stay at its address.
class Stream {
 public:
  struct Source {
    ReplicaId replica;  // it sends if it is Byzantine, and otherwise all Byzantine clients do
    std::uint64_t seed = 0;
    bool is_flood = false;
    std::string_view counter;  // counts the frames
  };
  Stream(Context& context, const Group& group, Network& network, Hosts& hosts, Clients& clients, const Source& source);

  void tick();
  std::string describe() const;

 private:
  // What the clients of a stream of requests tell one replica under each request number.
  struct Version {
    std::size_t commands = 0;  // of kMaxCommandBytes, beside a short one
    std::uint64_t delay_ms = 0;
    bool is_sent = true;
  };

  const Frame& next_frame(bool is_for_client, std::uint32_t settings_checksum);
  std::optional<Bytes> tampered(ByteView frame);
  void send_as_replica();
  void send_as_clients();
  void send_requests(ClientId client);
  void draw_pace();
  Version draw_version();
  bool is_victim(std::uint64_t index, std::uint64_t count) const { return !victim_ || *victim_ % count == index; }

  Context& context_;
  const Group& group_;
  Network& network_;
  Hosts& hosts_;
  Clients& clients_;
  const Source source_;
  Host* const liar_;  // null if the clients send
  Random random_;
  FrameForger forger_;

  std::uint64_t kind_ = 0;               // see FrameForger::forge()
  bool sends_requests_ = false;          // signed ones, in place of forged frames
  bool is_for_client_port_ = false;      // a liar attacks the parties that have connected there, and not its peers
  std::optional<std::uint64_t> victim_;  // chooses one receiver; all if it is empty
  std::size_t padded_bytes_ = 0;         // a shorter frame is padded to this size
  bool has_other_settings_ = false;
  bool repeats_frame_ = false;  // otherwise each burst has a new frame
  std::uint64_t burst_ = 1, every_ticks_ = 1, ends_ms_ = 0;

  ClientId last_client_{kDesks + kByzantineClients};  // of those that send

  std::uint64_t ticks_ = 0, position_ = 0, requests_ = 0;
  std::optional<Frame> frame_;
  std::vector<Version> versions_;  // by host index; the last is for whichever replica leads
  std::map<std::pair<ClientId, std::size_t>, Request> bodies_;  // by client and Version::commands
};

}  // namespace breakwater::sim
