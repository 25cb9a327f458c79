#include "cli/output/scenario_proofs.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <iostream>

#include "admin/stores/cluster_audit.hpp"
#include "admin/stores/proof_file.hpp"
#include "core/text/plural.hpp"
#include "lab/live/live_testbed.hpp"
#include "sdk/config/suggested_commands.hpp"
#include "sdk/config/user_error.hpp"

namespace breakwater::cli {

void ScenarioProofs::prepare(const scenario::Scenario& played, const std::filesystem::path& dir) {
  if (played.options.may_change)
    throw UserError("--receipts needs a group that keeps its members; leave it out, or remove 'may_change'");
  if (played.options.descriptor().signs) scenario::directory_to_keep(dir, "--receipts");
}

ScenarioProofs::ScenarioProofs(const scenario::Scenario& played, const scenario::Verdict& verdict,
                               const std::filesystem::path& dir) {
  if (const EngineDescriptor& engine = played.options.descriptor(); !engine.signs) {
    notes_.push_back(fmt::format("{} replicas sign nothing, so there are no receipts and no evidence", engine.title));
    return;
  }
  roster_ = (dir / "cluster.toml").string();
  const ClusterDir cluster{dir, or_throw(parse_cluster_config(verdict.cluster_file, roster_))};
  or_throw(save_cluster_config(roster_, cluster.config));

  if (verdict.told_twice.empty()) notes_.emplace_back("no suite had two buyers, so no receipt is saved");
  std::set<std::size_t> saved;  // one command can buy several suites
  for (const scenario::ToldTwice& twice : verdict.told_twice) {
    for (const scenario::ToldTwice::Buyer& buyer : twice.buyers) {
      if (saved.insert(buyer.command).second) save_receipt(buyer, verdict.commands[buyer.command].receipt, dir);
    }
  }

  audit::Report report = verdict.audit;
  report.chain = cluster.config.chain();
  for (const EvidenceFile& file : write_evidence(cluster, report)) evidence_.push_back(file.file.string());
}

void ScenarioProofs::save_receipt(const scenario::ToldTwice::Buyer& buyer, const Bytes& receipt,
                                  const std::filesystem::path& dir) {
  if (receipt.empty()) {
    notes_.push_back(fmt::format("too few replicas signed the answer for {}, so it has no receipt", buyer.booking));
    return;
  }
  std::string name = buyer.booking;
  std::ranges::replace_if(name, [](unsigned char c) { return std::isalnum(c) == 0; }, '-');
  if (std::filesystem::exists(dir / (name + ".bwr"))) name += fmt::format(".{}", buyer.command);
  or_throw(write_new_file(receipts_.emplace_back((dir / (name + ".bwr")).string()), receipt));
}

Json ScenarioProofs::json() const {
  return {{"roster", or_null(roster_)}, {"receipts", receipts_}, {"evidence", evidence_}};
}

void ScenarioProofs::print() const {
  for (const std::string& note : notes_) std::cout << note << "\n";

  constexpr std::size_t kListedReceipts = 4;
  if (!receipts_.empty()) std::cout << "check the buyers' receipts, with public keys alone:\n";
  for (const std::string& file : std::span(receipts_).first(std::min(kListedReceipts, receipts_.size())))
    std::cout << fmt::format("  breakwater receipt verify {} --roster {}\n", shell_word(file), shell_word(roster_));
  if (receipts_.size() > kListedReceipts)
    std::cout << "  and " << plural(receipts_.size() - kListedReceipts, "more file") << "\n";

  if (evidence_.empty()) return;
  const std::string folder = std::filesystem::path(evidence_.front()).parent_path().string();
  std::cout << fmt::format("check who lied:\n  breakwater evidence verify {}/*.bwe --roster {}\n", shell_word(folder),
                           shell_word(roster_));
}

}  // namespace breakwater::cli
