#include "lab/fault/kinds/files.hpp"

#include "lab/sim/cluster/cluster.hpp"
#include "lab/sim/disk/real_store.hpp"

namespace breakwater::fault {

bool DamageFiles::apply(sim::Cluster& world) const {
  sim::Host& host = world.host(replica.value);
  if (host.real_store() == nullptr || host.is_free()) return false;
  const bool replaces_file = how == sim::FileDamage::older_data || how == sim::FileDamage::older_log;
  if (host.is_up() && (state != State::running || replaces_file)) host.end_process(state == State::stopped);

  Random random(seed);
  if (host.real_store()->damage(how, if_fatal == IfFatal::passes, random) || !host.is_up()) return true;
  // LMDB trusts its pages. So either the scrubber finds this damage first, or the replica dies of it.
  if (!host.scrub()) host.crash();
  return true;
}

void PowerCut::apply(sim::Cluster& world) const {
  if (sim::RealStore* const store = world.host(replica.value).real_store()) store->cut_power(skip);
}

bool NoRoom::apply(sim::Cluster& world) const {
  sim::RealStore* const store = world.host(replica.value).real_store();
  if (store != nullptr) store->fill_volume();
  return store != nullptr;
}

bool Scrub::apply(sim::Cluster& world) const {
  sim::Host& host = world.host(replica.value);
  return host.real_store() != nullptr && host.is_running() && host.scrub();
}

}  // namespace breakwater::fault
