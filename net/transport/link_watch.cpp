#include "net/transport/link_watch.hpp"

#include <algorithm>

#include "core/mutant.hpp"

namespace breakwater {

void LinkWatch::answered(ReplicaId peer, Clock::time_point now) {
  const auto found = links_.find(peer);
  if (found == links_.end()) return;

  Link& link = found->second;
  link.unanswered = 0;
  link.next_ping = now + kFirstPingAfter;
  if (now >= link.replaced_at + kProvenAfter) link.allowed = kFewestPings;
}

LinkWatch::Actions LinkWatch::check(const ReplicaSet& open, Clock::time_point now) {
  if (open == open_ && now < due_) return {};
  for (ReplicaId peer; open != open_; peer = peer.next()) {
    if (open[peer.value] && !open_[peer.value]) {
      links_[peer].unanswered = 0;
      links_[peer].next_ping = now + kFirstPingAfter;
    }
    open_[peer.value] = open[peer.value];
  }

  Actions actions;
  due_ = Clock::time_point::max();
  for (auto& [peer, link] : links_) {
    if (!open[peer.value]) continue;
    if (now >= link.next_ping) {
      link.next_ping = now + kPingInterval;
      if (link.unanswered < link.allowed || mutant(Mutant::stalled_link_kept)) {
        actions.ping.set(peer.value);
        ++link.unanswered;
      } else {
        actions.replace.set(peer.value);
        link = {
            .next_ping = now + kFirstPingAfter, .replaced_at = now, .allowed = std::min(2 * link.allowed, kMostPings)};
      }
    }
    due_ = std::min(due_, link.next_ping);
  }
  return actions;
}

}  // namespace breakwater
