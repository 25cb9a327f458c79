// The files of lab/pages/web/, which are part of the program. They build on those of gateway/web/.
#pragma once

#include "gateway/dashboard/page.hpp"

namespace breakwater {

// scripts/cmake/embed.cmake writes the definition.
gateway::WebFiles lab_web_files();

}  // namespace breakwater
