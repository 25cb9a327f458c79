// A cluster of real processes in a directory of its own.
#pragma once

#include <filesystem>

#include "tests/integration/process.hpp"

namespace breakwater::testing {

// A fresh directory under /tmp, removed with everything in it.
class TemporaryDirectory {
 public:
  TemporaryDirectory();
  ~TemporaryDirectory();
  TemporaryDirectory(const TemporaryDirectory&) = delete;
  TemporaryDirectory& operator=(const TemporaryDirectory&) = delete;
  const std::filesystem::path& path() const { return path_; }
  // Every process that names this directory on its command line.
  std::vector<pid_t> processes() const;

 private:
  std::filesystem::path path_;
};

// Enough ports for any cluster, which no other test takes while this object lives. Ports that `init` chooses are free
// only at that moment: until their replica starts, another cluster may choose them too.
class ReservedPorts {
 public:
  ReservedPorts();
  ~ReservedPorts();
  ReservedPorts(const ReservedPorts&) = delete;
  ReservedPorts& operator=(const ReservedPorts&) = delete;
  int first() const { return first_; }

 private:
  int lock_;
  int first_;
};

// One thread. The destructor stops the cluster and kills any remaining processes. If the test case failed, it prints
// the end of each replica's log.
class ClusterRig {
 public:
  static constexpr int kReplicas = 4;  // of a cluster made without --engine or --replicas
  // Checkpoints come often, so that a short run passes several.
  static constexpr int kCheckpointInterval = 16;

  // Makes a cluster with 8 desks. `init` holds more flags for `breakwater init`. Each rig uses free ports, so rigs can
  // run in parallel.
  explicit ClusterRig(const Words& init = {});
  ~ClusterRig();
  ClusterRig(const ClusterRig&) = delete;
  ClusterRig& operator=(const ClusterRig&) = delete;

  std::filesystem::path dir() const { return directory_.path() / "cluster"; }
  std::filesystem::path cluster_file() const { return dir() / "cluster.toml"; }
  std::filesystem::path replica_dir(int id) const { return dir() / ("replica-" + std::to_string(id)); }
  // How many replicas the cluster has.
  int replicas() const;
  // A place for the test's own files, beside the cluster directory.
  std::filesystem::path scratch_path(const std::string& name) const { return directory_.path() / name; }

  // breakwater WORDS --dir DIR
  Process begin(const Words& words) const;
  ProcessResult run(const Words& words) const { return begin(words).finish(); }
  // The same with --json; fails the test case unless the exit code is 0.
  Json ask(Words words) const;

  // Runs `start --detach`, which must succeed. Then waits for all replicas, not only for a quorum: a replica that joins
  // after the first decision would look as if it had lost its store.
  void start(const Words& more = {}) const;
  // `stop`, which must succeed.
  void stop() const;
  // Kills the process in the replica's pid file. Returns when the process is gone.
  void kill_replica(int id) const;
  // What `status --json` says, whatever its exit code: some of the group may be down.
  Json status() const { return run({"status", "--json"}).json(); }

  // Generates a trace. The same arguments give the same trace.
  std::filesystem::path trace(int seed, int commands) const;
  // Changes a setting of cluster.toml, "name = value". To be called before the start.
  void set(const std::string& name, const std::string& value) const;

  // Every process that names this rig's directory on its command line.
  std::vector<pid_t> processes() const { return directory_.processes(); }

 private:
  void print_log_tails() const;

  ReservedPorts ports_;
  TemporaryDirectory directory_;
};

std::string read_file(const std::filesystem::path& file);
void write_file(const std::filesystem::path& file, const std::string& content);

}  // namespace breakwater::testing
