// Records a replica's protocol steps in a file, so that they can be checked against its engine's formal model.
// For an engine without a model, it records only the start.
//
// Each kind of line, when it is written, and the actions of the model that it stands for:
//
// - `byzantine`: first.
// - `start`: an engine has read its journal; names the configuration, its base, its members, its log window and the
//   last slot in the state; `restart`.
// - `write`: before a transaction; holds its records, with certificates and the sets of a new-view.
// - `durable`: after the sync; `record_view`, `prepare`, `commit`, `decide`, `checkpoint`, `make_stable`,
//   `ask_for_view`, `enter_view`, `send_new_view`.
// - `send`: before a signed message leaves; `propose` for a fresh pre-prepare; any other statement must be durable
//   already.
// - `execute`: before a slot is applied; `decide`, with every replica that has committed or is Byzantine.
// - `install`: before a transferred state replaces the replica's own.
//
// Each `execute` must name the slot after the replica's last one. Only two lines may jump: a `start`, to a slot that
// the replica's store has reached, and an `install`, to one that a correct replica has reached.
//
// If a process dies between `write` and `durable`, the store's count of transactions in the next `start` tells whether
// the write has survived. Each line is JSON, and a digest is shortened to six bytes.
#pragma once

#include <filesystem>
#include <set>
#include <string>

#include "lab/lab_descriptor.hpp"
#include "replica/replica_observer.hpp"
#include "sdk/config/cluster_dir.hpp"
#include "store/files/file_descriptor.hpp"

namespace breakwater::events {

// A replica with fault injection records its steps if its data directory has this file.
inline constexpr const char* kStepsFileName = "steps.jsonl";

// Replaces `file` with one line that lists the Byzantine replicas. Throws UserError if it cannot be written.
void create_steps_file(const std::filesystem::path& file, const std::set<ReplicaId>& byzantine);
// Both create `file`, and make the correct replicas of a run record their steps in it. Call them before the replicas
// have any input. A real cluster must have fault injection.
void record_steps(sim::Cluster& world, const std::filesystem::path& file);
void record_steps(const ClusterDir& cluster, const std::set<ReplicaId>& byzantine, const std::filesystem::path& file);

// All correct replicas of a run append to one file, with one system call for each line. So a step comes before every
// step that it causes, and a killed process loses none. Lines that cannot be written are lost. One thread.
class StepRecorder final : public ReplicaObserver {
 public:
  StepRecorder(const std::filesystem::path& file, ReplicaId self);

  void on_start(const ChainEntry& chain_entry, std::uint64_t transactions, SequenceNumber executed) override;
  void on_write(std::span<const Record> records, std::uint64_t transaction) override;
  void on_durable() override;
  void on_send(const Message& message) override;
  void on_execute(const Committed& slot, const Answers&) override;
  void before_install(SequenceNumber checkpoint) override;

 private:
  bool has_model() const { return lab_ != nullptr && lab_->write_step != nullptr; }
  void add(std::string_view step, std::string_view fields) const;

  FileDescriptor file_;
  ReplicaId self_;
  const LabDescriptor* lab_ = nullptr;  // of the present engine
  bool is_writing_ = false;             // the latest line is a write
};

}  // namespace breakwater::events
