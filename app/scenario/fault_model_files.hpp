// The scenario files of app/scenario/fault_models/, which are part of the program.
#pragma once

#include <map>
#include <string_view>

namespace breakwater {

// Their contents, by file name.
std::map<std::string_view, std::string_view> fault_model_files();

}  // namespace breakwater
