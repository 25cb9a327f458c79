// The audit's model of leases and epochs. It shares no code with the booking machine, so each exposes the other's bugs.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "booking/command_kind.hpp"
#include "breakwater/booking.hpp"
#include "core/ids.hpp"

namespace breakwater::audit {

// Takes the results of one history, in order. It reports these violations, in one line each:
// - a token is granted that is not above all earlier tokens, or while another lease of the job runs;
// - a command (a fenced one, `renew`, `release`, `check-fence`) is accepted with a token that is not the job's highest,
//   or whose lease is over;
// - a command is accepted with the wrong epoch for the cluster (--epoch, `bump-epoch`) or for the shard;
// - an epoch does not grow by exactly one.
// A refusal is never a violation. One thread.
class FencingModel {
 public:
  // Sets the agreed time of the next slot.
  void at_time(AgreedTime now) { now_ = now; }
  // Records a result. Returns the violation, if there is one.
  std::optional<std::string> note(const booking::Command& command, const booking::Result& result);

 private:
  struct Job {
    booking::Token highest = 0;
    std::uint64_t over_us = 0;  // when its last lease ends, or ended
  };
  using Violation = std::optional<std::string>;

  // Commands that change no lease, shard or epoch. A new command must be added here, or get a function of its own.
  template <booking::OneOf<booking::Open, booking::Reserve, booking::Hold, booking::Confirm, booking::Cancel,
                           booking::Show, booking::ShowShard, booking::ShowJob, booking::ShowEpoch,
                           booking::ChangeSuite, booking::Party, booking::Wait, booking::Extend, booking::CloseSuite,
                           booking::ReopenSuite, booking::CloseVoyage, booking::Prolong>
                Command>
  Violation of(const Command&, const booking::Result&) {
    return std::nullopt;
  }
  Violation of(const booking::Acquire& acquire, const booking::Result& result);
  Violation of(const booking::OneOf<booking::Renew, booking::Release> auto& command, const booking::Result& result);
  Violation of(const booking::CheckFence& check, const booking::Result& result);
  Violation of(const booking::AssignShard& assign, const booking::Result& result);
  Violation of(const booking::BumpEpoch& bump, const booking::Result& result);
  Violation under_token(const std::string& job, booking::Token token) const;
  Violation at_epoch(booking::Epoch claimed) const;
  void note_lease(const booking::Result& result);

  AgreedTime now_;
  std::map<std::string, Job> jobs_;
  std::map<std::string, booking::Epoch> shards_;
  booking::Epoch epoch_ = 0;
};

}  // namespace breakwater::audit
