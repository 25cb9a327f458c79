// Desks that overload a replica's sockets and queues.
#include <deque>

#include "tests/system/overload/attacker.hpp"

namespace breakwater::overload {

namespace {

// Sends so many unsigned questions that a replica always has another to read (docs/design/threats.md).
class StatusFlood final : public Attacker {
 public:
  StatusFlood(const ClusterDir& cluster, const std::string& desk)
      : Attacker(cluster), desk_(with_tiny_buffers(cluster), desk) {}

  void attack_step() override {
    for (std::uint64_t due = rate_.await(); due > 0; --due) {
      count_request();
      send_to_all(desk_, question_);
    }
    flush(desk_);
  }

 private:
  static constexpr double kBytesPerS = 1.5e6;  // to each replica

  ClusterClient desk_;
  const Bytes question_ = encode_frame(StatusQuery{false});
  FixedRate rate_{kBytesPerS / static_cast<double>(question_.size())};
};

// Each desk has as many requests in flight as its window holds.
class FullWindows final : public Attacker {
 public:
  FullWindows(const ClusterDir& cluster, const DeskNames& names, const FullWindow& window)
      : Attacker(cluster), window_(window), io_(make_client_io()) {
    for (const std::string& name : names) {
      desks_.push_back(std::make_unique<Desk>(cluster, name, io_));
      transports_.push_back(&desks_.back()->client.transport());
    }
  }

  void attack_step() override {
    for (const auto& desk : desks_) {
      while (desk->asked.size() < window_.requests) ask_anew(*desk);
    }
    if (ClientProxy::Clock::now() >= next_repetition_) repeat_all();
    for (; !waiting_.empty() && waiting_.front().due <= ClientProxy::Clock::now(); waiting_.pop_front()) {
      ask(*waiting_.front().desk, waiting_.front().number);
    }
    ClientTransport::wait_any(transports_, std::chrono::milliseconds(1));
    for (const auto& desk : desks_) {
      desk->client.transport().poll(std::chrono::milliseconds(0),
                                    [&](ReplicaId, ByteView frame) { on_answer(*desk, frame); });
    }
  }

 private:
  struct Desk : HostileClient {
    using HostileClient::HostileClient;
    std::map<RequestNumber, Bytes> asked;  // frames without an outcome
  };

  struct Waiting {
    ClientProxy::Clock::time_point due;
    Desk* desk;
    RequestNumber number;
  };

  void ask_anew(Desk& desk) {
    const RequestNumber number = desk.next;
    desk.next = number.next();
    desk.asked.emplace(number, encode_frame(signed_request(desk.identity, desk.signer, number, window_.body)));
    ask_in_turn(desk, number);
  }

  void ask_in_turn(Desk& desk, RequestNumber number) {
    if (window_.gap.count() == 0) return ask(desk, number);
    next_turn_ = std::max(next_turn_, ClientProxy::Clock::now()) + window_.gap;
    waiting_.push_back({next_turn_, &desk, number});
  }

  void ask(Desk& desk, RequestNumber number) {
    const auto asked = desk.asked.find(number);
    if (asked == desk.asked.end()) return;
    count_request();
    if (window_.broadcasts) send_to_all(desk.client, asked->second);
    else send(desk.client, replicas().front(), asked->second);
  }

  // Repeats requests as any client does. Otherwise a lost request would occupy the window forever.
  void repeat_all() {
    next_repetition_ = ClientProxy::Clock::now() + window_.repetition;
    for (const auto& desk : desks_) {
      for (const auto& [number, frame] : desk->asked) ask_in_turn(*desk, number);
    }
  }

  void on_answer(Desk& desk, ByteView frame) {
    const auto answer = decode_answer_frame(frame);
    const auto* reply = answer ? std::get_if<Reply>(&*answer) : nullptr;
    if (reply == nullptr) return;
    if (reply->status == ReplyStatus::overloaded) {
      if (window_.broadcasts) return;  // another replica may have capacity
      waiting_.push_back({ClientProxy::Clock::now() + window_.pause, &desk, reply->number});
    } else {
      desk.asked.erase(reply->number);
    }
  }

  const FullWindow window_;
  std::shared_ptr<ClientIo> io_;
  std::vector<std::unique_ptr<Desk>> desks_;
  std::vector<ClientTransport*> transports_;
  std::deque<Waiting> waiting_;
  ClientProxy::Clock::time_point next_turn_;
  ClientProxy::Clock::time_point next_repetition_ = ClientProxy::Clock::now() + window_.repetition;
};

}  // namespace

std::unique_ptr<Attacker> make_status_flood(const ClusterDir& cluster, const DeskNames& desks) {
  return std::make_unique<StatusFlood>(cluster, desks.front());
}

std::unique_ptr<Attacker> make_full_windows(const ClusterDir& cluster, const DeskNames& desks,
                                            const FullWindow& window) {
  return std::make_unique<FullWindows>(cluster, desks, window);
}

}  // namespace breakwater::overload
