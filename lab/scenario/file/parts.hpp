// Declares the parts of a scenario file. Each part has one source file that reads, writes and describes it. The readers
// throw FileError. Each gets the scenario as far as it has been read.
#pragma once

#include "core/text/listed.hpp"
#include "lab/scenario/file.hpp"
#include "lab/scenario/file/table_reader.hpp"

namespace breakwater::scenario {

// Rewrites the keys and words of earlier releases, before the readers run.
void migrate(toml::table& top, const ParseOptions& given);

void read_simulator_table(TableReader table, Scenario& scenario, Target target);
void read_settings(const FileValue& table, Scenario& scenario, Target target);
Network read_network(TableReader table, const Scenario& scenario, const ParseOptions& options);
Load read_load(TableReader table);
adversary::Rule read_rule(TableReader table, const Scenario& scenario, Target target);
std::vector<Step> read_steps(std::vector<TableReader> tables, const Scenario& scenario, Target target);
Book read_book(TableReader& table, std::size_t step_number);
// The names of the simulator's faults that `target` can play, as actions of a step.
std::vector<std::string> simulator_actions(Target target);
// Returns one fault for each replica that the step names, or for each link between `from` and `to`.
std::vector<sim::FaultEvent> read_simulator_faults(TableReader& table, std::string_view action,
                                                   const Scenario& scenario);

// The tables [settings], [network] and [load], with their headings.
std::string condition_tables(const Scenario& scenario);

// These return lines of "key = value".
std::string simulator_keys(const sim::ClusterOptions& options);
std::string rule_keys(const adversary::Rule& rule);
std::string step_keys(const Step& step, const Scenario& scenario);
std::string book_keys(const Book& book);
std::string simulator_fault_keys(const sim::FaultEvent& fault, const Scenario& scenario);

std::string book_in_words(const Book& book);
// Quotes a word of a `book` step's command, if it needs that.
std::string quoted_word(const std::string& word);

ClientId read_client(const FileValue& value);
adversary::Range read_range(const FileValue& value);
std::set<ReplicaId> read_replicas(const FileValue& value, const Scenario& scenario, bool may_be_empty = false);
// Like read_replicas(), for a step: it also takes roles, and with `may_be_clients` the word "clients".
std::set<ReplicaId> read_targets(const FileValue& value, const Scenario& scenario, bool may_be_clients = false);
// An id, a role or kAllClients: as a value of the file, and as words of a sentence.
std::string target_value(ReplicaId id);
std::string target_in_words(ReplicaId id, const Scenario& scenario);
std::uint32_t read_loss(const FileValue& value);  // in parts per million
// Throws unless the replica is Byzantine. `action` is what only such a replica may do.
void require_byzantine(const FileValue& value, ReplicaId id, const Scenario& scenario, std::string_view action);

// Joins the words with single spaces, and makes them printable.
std::string as_paragraph(std::string_view text);
std::string toml_string(std::string_view text);
std::string toml_number(std::uint64_t number);

std::vector<std::string> id_texts(const auto& ids) {
  std::vector<std::string> texts;
  texts.reserve(ids.size());
  for (const ReplicaId id : ids) texts.push_back(std::to_string(id.value));
  return texts;
}
std::string toml_list(const std::vector<std::string>& items);

}  // namespace breakwater::scenario
