// What `breakwater lab` serves: its page, and a simulated run of each file that the page sends (docs/lab.md).
#pragma once

#include "gateway/http/server.hpp"
#include "lab/scenario/scenario.hpp"

namespace breakwater::scenario {

// The page opens with `opening`, unless its address says otherwise. If that is a lesson, the page shows its start. Each
// run takes place in a child process, and blocks the server. So the caller must not have started a thread.
gateway::HttpServer::Handler make_lab_site(const gateway::HttpServer& server, const Scenario& opening);

}  // namespace breakwater::scenario
