// The refusals of a program that was built without the lab (BREAKWATER_LAB=OFF).
#pragma once

#include <filesystem>
#include <string_view>
#include <vector>

#include "sdk/config/cluster_config.hpp"

namespace breakwater::cli {

// Throws UserError if these words of a command line name a command or an option of the lab.
void refuse_lab_words(const std::vector<std::string_view>& words);
// Throws UserError if `config`, which came from `file`, has fault injection or a switch of the benchmark.
void refuse_lab_cluster(const ClusterConfig& config, const std::filesystem::path& file);

}  // namespace breakwater::cli
