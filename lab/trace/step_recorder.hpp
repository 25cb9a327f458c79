// Records a replica's protocol steps in a file, so that they can be checked against its engine's formal model.
// docs/spec/README.md has the format. For an engine without a model, it records only the start.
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
