// The checks behind diagnose(). Each adds findings with a remedy, and none chooses a verdict.
#pragma once

#include "admin/health/examination.hpp"

namespace breakwater::doctor {

// member_checks.cpp: whether a member's process runs and votes, and what it says of its host.
void check_silent_replica(Examination& exam, const Member& member);
void check_report(Examination& exam, const Member& member, const StatusReport& report);

// byzantine_checks.cpp: which members the group cannot trust.
void check_states(Examination& exam);
void check_accusations(Examination& exam, const Member& member);
void check_injected_behavior(Examination& exam, ReplicaId id);
void check_twins(Examination& exam, const Member& member);

// link_checks.cpp: who hears whom, and how late. A replica that has a finding already is no laggard.
void check_links(Examination& exam);
bool are_clients_cut_off(const Examination& exam);  // by fault injection, from too many replicas for an answer
std::uint32_t check_laggards(Examination& exam);
void check_agreement(Examination& exam);

// group_checks.cpp: whether this machine fits the group, and the group's own clocks and limits.
void check_this_machine(Examination& exam);
bool check_cluster_file(Examination& exam);
void check_clocks(Examination& exam);
void check_tables(Examination& exam);

}  // namespace breakwater::doctor
