// Checks a proof offline:  verify receipt|evidence FILE CLUSTER_TOML
#include <breakwater/verify.hpp>
#include <fstream>
#include <iostream>
#include <sstream>

using namespace breakwater;

static int refuse(const Error& error) {
  std::cout << name_of(error.code()) << ": " << error.what() << "\n";
  return 1;
}

int main(int argc, char** argv) {
  const std::string kind = argc == 4 ? argv[1] : "";
  std::ostringstream file;
  if ((kind != "receipt" && kind != "evidence") || !(file << std::ifstream(argv[2], std::ios::binary).rdbuf())) {
    std::cerr << "usage: verify receipt|evidence FILE CLUSTER_TOML\n";
    return 2;
  }
  if (kind == "receipt") {
    const auto receipt = verify_receipt(as_bytes(file.view()), argv[3]);
    if (!receipt) return refuse(receipt.error());
    std::cout << "slot " << receipt->slot.value << " executed " << receipt->commands.size()
              << (receipt->commands.size() == 1 ? " command" : " commands") << ", signed by " << receipt->signers.size()
              << " replicas\n";
  } else {
    const auto evidence = verify_evidence(as_bytes(file.view()), argv[3]);
    if (!evidence) return refuse(evidence.error());
    std::cout << "convicts replica " << evidence->accused.value << ": " << evidence->explanation << "\n";
  }
  return 0;
}
