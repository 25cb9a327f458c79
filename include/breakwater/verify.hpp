// Checks receipts and evidence offline, with the public keys in a cluster.toml. Link breakwater::verify.
//
// You must trust that cluster.toml. It may be older than the proof, because a proof carries the signed reconfigurations
// that lead to its own configuration. A restored group is a new group, with its own cluster.toml.
#pragma once

#include <cstdint>
#include <expected>
#include <filesystem>
#include <string>
#include <vector>

#include "breakwater/error.hpp"
#include "breakwater/types.hpp"

namespace breakwater {

// What a receipt proves: the cluster executed these commands with these results. That holds unless more than f of the
// configuration's replicas lie, because f+1 of them signed (OSDI '99, §4.1). It is a plain value.
struct VerifiedReceipt {
  // Where one command executed, its idempotency key, and its booking's owner.
  struct Detail {
    SequenceNumber slot;          // the slot in which the command executed
    bool is_repeat;               // an earlier attempt of its call executed it; this request only got that outcome
    std::string idempotency_key;  // the key of the command's call; empty if it had none
    std::string owner;            // the name of the client that owns the booking in its result; empty if there is none
  };

  std::string service;          // the cluster's service, which defines the encoding of commands and results
  std::uint32_t configuration;  // the number of the configuration that signed; the first is 1
  SequenceNumber slot;          // where the first command executed; for a repeat, the slot of the first attempt
  ClientId client;              // who sent the request
  std::string client_name;      // from the cluster.toml; "client ID" for a client that the file lacks
  RequestNumber request;        // its number among that client's requests
  // The caller's commands in their order, at least one; see booking::decode_command(). It leaves out a command whose
  // result the receipt does not have, such as one whose deadline had passed.
  std::vector<Bytes> commands;
  std::vector<Bytes> results;      // one for each command, refusals too; see booking::decode_result()
  std::vector<Detail> details;     // one for each command
  std::vector<ReplicaId> signers;  // f+1 distinct replicas, in ascending order
};

// What evidence proves: this replica's key signed something that no correct replica signs. It is a plain value.
struct VerifiedEvidence {
  ReplicaId accused;            // the replica that is convicted
  std::string kind;             // such as "conflicting_pre_prepares", as in the JSON of `evidence verify`
  std::string explanation;      // one line for people
  std::uint32_t configuration;  // the number of the configuration in which the replica signed; the first is 1
  // True if a later configuration is known. Somebody who has obtained the old keys since could have made the evidence.
  bool configuration_has_ended;
};

// Checks a receipt: Client::Answer::receipt, or the content of a file that `--receipt` wrote. Any bytes are safe to
// pass. It reads `cluster_file` on each call, writes nothing, uses no network and keeps no reference to its arguments.
// Errors: bad_config, malformed_proof, insecure_cluster, invalid_proof (also if it has no command's result) or
// environment. Any thread.
std::expected<VerifiedReceipt, Error> verify_receipt(ByteView receipt, const std::filesystem::path& cluster_file);

// Checks the content of an evidence file, as `audit` writes it. The checks and errors are those of verify_receipt(). An
// error convicts nobody, and does not show that anybody is correct.
std::expected<VerifiedEvidence, Error> verify_evidence(ByteView evidence, const std::filesystem::path& cluster_file);

}  // namespace breakwater
