// What is fuzzed: every decoder of hostile or damaged bytes, and a group under an adversary. The same functions run
// under libFuzzer (preset `sanitize`) and over the committed corpus in every build (the suite `corpus`).
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/bytes.hpp"

namespace breakwater::fuzz {

// A failed BW_ASSERT, a sanitizer's report or an exception that escapes is a finding.
struct Target {
  std::string_view name;  // also the name of its folder in tests/fuzz/corpus/
  // True if the target accepted the bytes. False if it refused them: then the code behind the first checks did not run.
  bool (*run)(ByteView bytes);
  bool takes_moves = false;  // its input is a list of moves (tests/fuzz/adversary/adversary.hpp)
};
std::span<const Target> targets();
const Target* find_target(std::string_view name);

// Small valid inputs from the encoders, which start a corpus. Each must pass, unless it is `broken` on purpose.
struct Seed {
  std::string_view target;
  std::string name;
  Bytes bytes;
  bool broken = false;
};
std::vector<Seed> seeds();

// One function per target; see Target::run.
bool replica_frame(ByteView bytes);
bool raft_frame(ByteView bytes);
bool transfer_frame(ByteView bytes);
bool chain_frame(ByteView bytes);
bool hint_frame(ByteView bytes);
bool client_frame(ByteView bytes);
bool answer_frame(ByteView bytes);
bool channel(ByteView bytes);
bool batch(ByteView bytes);
bool view_change_body(ByteView bytes);
bool new_view_body(ByteView bytes);
bool certificate(ByteView bytes);
bool archived_slot(ByteView bytes);
bool raft_entry(ByteView bytes);
bool evidence(ByteView bytes);
bool receipt(ByteView bytes);
bool statement(ByteView bytes);
bool command(ByteView bytes);
bool call(ByteView bytes);
bool call_leaf(ByteView bytes);
bool session_leaf(ByteView bytes);
bool booking_leaf(ByteView bytes);
bool cluster_toml(ByteView bytes);
bool scenario_toml(ByteView bytes);
bool trace_csv(ByteView bytes);
bool store_file(ByteView bytes);
bool checkpoint_file(ByteView bytes);
bool pbft_group(ByteView bytes);
bool raft_group(ByteView bytes);

// These make full-length inputs for the last two. The second keeps the first moves of `input`, or none of them.
Bytes random_moves(std::uint64_t seed);
Bytes continue_differently(ByteView input, std::uint64_t seed);

}  // namespace breakwater::fuzz
