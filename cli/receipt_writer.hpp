// Asks for signed replies and saves the receipt, for `book --receipt FILE`.
#pragma once

#include "cli/app.hpp"
#include "sdk/client/cluster_client.hpp"

namespace breakwater::cli {

class ReceiptWriter {
 public:
  static constexpr std::chrono::seconds kWait{3};  // how long to ask for signed replies once the outcome is known

  // Throws UserError before anything is sent if the group does not sign replies, or the file exists or is unwritable.
  ReceiptWriter(const ClusterDir& cluster, const std::string& file);

  // Writes the receipt atomically, if the outcome has one.
  void save(const RequestOutcome& outcome, const Chain& chain);
  bool is_saved() const { return error_.empty(); }
  const std::string& file() const { return file_; }
  // Prints where the receipt is, or explains on stderr why there is none and how to fix that. Returns the exit code,
  // which is `booked` if the receipt was saved or the command did not succeed anyway.
  int report(const GlobalOptions& options, int booked) const;

 private:
  std::string file_;
  std::string error_ = "no outcome yet";  // why there is no receipt
};

}  // namespace breakwater::cli
