#include "sdk/engines.hpp"

#include <fmt/format.h>

#include "core/assert.hpp"
#include "pbft/descriptor.hpp"
#include "raft/descriptor.hpp"

namespace breakwater {

namespace {

// The list is never destroyed, because a client's thread may still read it while the program exits.
std::vector<const EngineDescriptor*>& registered_engines() {
  static auto* const all = new std::vector<const EngineDescriptor*>{&pbft::kDescriptor, &raft::kDescriptor};
  return *all;
}

}  // namespace

std::span<const EngineDescriptor* const> engines() { return registered_engines(); }

const EngineDescriptor* find_engine(std::string_view name) {
  const auto all = engines();
  const auto found = std::ranges::find(all, name, &EngineDescriptor::name);
  return found == all.end() ? nullptr : *found;
}

std::string engine_names(std::string_view quote) {
  std::string names;
  for (const EngineDescriptor* engine : engines())
    names += fmt::format("{0}{1}{2}{1}", names.empty() ? "" : " or ", quote, engine->name);
  return names;
}

void register_engine(const EngineDescriptor& engine) {
  BW_ASSERT(!engine.name.empty() && !engine.title.empty() && find_engine(engine.name) == nullptr);
  BW_ASSERT(engine.make_factory != nullptr && engine.encode != nullptr && engine.decode != nullptr);
  BW_ASSERT(engine.proofs.decode_slot != nullptr && engine.signs == (engine.proofs.make_checker != nullptr));
  BW_ASSERT(!engine.signs || (engine.proofs.stable_checkpoint_key && engine.proofs.checkpoint_vote_key));
  for (const EngineSetting& setting : engine.settings)
    BW_ASSERT(std::ranges::count(all_settings(), setting.name, &Setting::name) == 1);
  registered_engines().push_back(&engine);
}

}  // namespace breakwater
