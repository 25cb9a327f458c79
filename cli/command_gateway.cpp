// gateway: serves the group's metrics and health over HTTP, in a process of its own.
#include <iostream>
#include <memory>

#include "cli/commands.hpp"
#include "cli/output.hpp"
#include "gateway/routes.hpp"
#include "harbor/group_status.hpp"
#include "harbor/interrupts.hpp"
#include "node/systemd.hpp"

namespace breakwater::cli {

namespace {

struct GatewayArguments {
  std::string listen = "127.0.0.1:8080";
  std::vector<std::string> names;
};

int run_gateway(const GlobalOptions& options, const GatewayArguments& a) {
  const Harbor harbor = open_harbor(options.harbor());
  keys_of_client(harbor, asking_client(harbor));  // report a missing key now, and not to each caller
  catch_interrupts();
  gateway::HttpServer server(a.listen);
  gateway::Lookout lookout(harbor.dir, options.timeout_or(2));
  const std::string url = "http://" + server.address();
  if (options.json) print_json({{"url", url}});
  else std::cout << "serving " << url << "/metrics, /readyz and /healthz\n";
  std::cout.flush();
  notify_systemd("READY=1");
  server.run(gateway::make_routes(lookout, {a.names.begin(), a.names.end()}), was_interrupted);
  return kDone;
}

}  // namespace

void add_gateway_command(Subcommand app, const GlobalOptions& options) {
  Subcommand command = app.add_subcommand("gateway", "serve the group's metrics and health over HTTP");
  const auto a = std::make_shared<GatewayArguments>();
  command.add_option("--listen", a->listen, "ADDRESS:PORT; port 0 takes a free one").show_default();
  command.add_option("--name", a->names, "a host name under which callers may reach it").one_value_each_time();
  command.runs([&options, a] { return run_gateway(options, *a); });
}

}  // namespace breakwater::cli
