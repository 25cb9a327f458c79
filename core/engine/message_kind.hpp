// The kinds of messages between replicas. Code dispatches on the kind. The name is for people and for scenario files.
#pragma once

#include <cstdint>
#include <string_view>

namespace breakwater {

enum class MessageKind : std::uint8_t {
  // pbft/messages.hpp
  pre_prepare = 1,
  prepare,
  commit,
  checkpoint,
  view_change,
  new_view,
  status,
  relayed_request,  // Raft has one too
  batch_body,
  decided_slot,
  proof,
  view_change_header,
  stable_checkpoint,
  // raft/messages.hpp
  pre_vote,
  request_vote,
  request_vote_result,
  append_entries,
  append_entries_result,
  install_snapshot,
  install_snapshot_result,
  committed_slot,
  timeout_now,
  read_index,
  // core/engine/transfer_messages.hpp
  state_request,
  state_answer,
  // replica/reconfig/messages.hpp, in the order of ChainMessage::Body
  end_vote,
  chain_request,
  chain_response,
  catch_up_request,
  catch_up_response,
  group_query,
  group_report,
};

// An engine that is not listed above numbers its own kinds from 0 to 127, and names them in Message::name().
constexpr MessageKind custom_kind(std::uint8_t number) { return static_cast<MessageKind>(128 + number); }

// Returns the name that traces and metrics print, or "" for a custom kind. The text lives as long as the program.
constexpr std::string_view name_of(MessageKind kind) {
  switch (kind) {
    case MessageKind::pre_prepare: return "pre-prepare";
    case MessageKind::prepare: return "prepare";
    case MessageKind::commit: return "commit";
    case MessageKind::checkpoint: return "checkpoint";
    case MessageKind::view_change: return "view-change";
    case MessageKind::new_view: return "new-view";
    case MessageKind::status: return "status";
    case MessageKind::relayed_request: return "relayed-request";
    case MessageKind::batch_body: return "batch-body";
    case MessageKind::decided_slot: return "decided-slot";
    case MessageKind::proof: return "proof";
    case MessageKind::view_change_header: return "view-change-header";
    case MessageKind::stable_checkpoint: return "stable-checkpoint";
    case MessageKind::pre_vote: return "pre-vote";
    case MessageKind::request_vote: return "request-vote";
    case MessageKind::request_vote_result: return "request-vote-result";
    case MessageKind::append_entries: return "append-entries";
    case MessageKind::append_entries_result: return "append-entries-result";
    case MessageKind::install_snapshot: return "install-snapshot";
    case MessageKind::install_snapshot_result: return "install-snapshot-result";
    case MessageKind::committed_slot: return "committed-slot";
    case MessageKind::timeout_now: return "timeout-now";
    case MessageKind::read_index: return "read-index";
    case MessageKind::state_request: return "state-request";
    case MessageKind::state_answer: return "state-answer";
    case MessageKind::end_vote: return "end-vote";
    case MessageKind::chain_request: return "chain-question";
    case MessageKind::chain_response: return "chain-answer";
    case MessageKind::catch_up_request: return "catch-up-request";
    case MessageKind::catch_up_response: return "catch-up-response";
    case MessageKind::group_query: return "group-question";
    case MessageKind::group_report: return "group-report";
  }
  return "";
}

}  // namespace breakwater
