// Saves what a run can prove to others, for `scenario run --receipts DIR`.
#pragma once

#include "cli/output/output.hpp"
#include "lab/scenario/play.hpp"

namespace breakwater::cli {

// The receipts of the suites with two buyers, the evidence, and the cluster.toml that checks both. A group that signs
// nothing has none of them.
class ScenarioProofs {
 public:
  // Call it before the run. It makes the directory, and throws UserError if the files could not be saved there.
  static void prepare(const scenario::Scenario& played, const std::filesystem::path& dir);
  // Writes the files. The caller guarantees that the run had real signatures. Throws UserError.
  ScenarioProofs(const scenario::Scenario& played, const scenario::Verdict& verdict, const std::filesystem::path& dir);

  Json json() const;
  // Prints the commands that check the files, and says what is missing.
  void print() const;

 private:
  void save_receipt(const scenario::ToldTwice::Buyer& buyer, const Bytes& receipt, const std::filesystem::path& dir);

  std::string roster_;
  std::vector<std::string> receipts_, evidence_;
  std::vector<std::string> notes_;
};

}  // namespace breakwater::cli
