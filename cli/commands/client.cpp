// client: lists and changes the clients that may send requests to the group.
#include <iostream>

#include "admin/reconfig/client_change.hpp"
#include "admin/reconfig/key_request.hpp"
#include "cli/commands/commands.hpp"
#include "cli/output/group_output.hpp"

namespace breakwater::cli {

namespace {

struct ClientArguments {
  std::string name, role, as, request;
};

CommandResult request_keys(const GlobalOptions& options, const ClientArguments& a) {
  const ClusterDir cluster = open_cluster(options.cluster());
  expect_client_name(a.name);
  const PublicKeys keys = unused_client_keys(cluster, a.name);
  write_request(a.request, cluster.id(), a.name, keys);

  Lines text("{} asks for the client {}, with the keys of fingerprint {}", a.request, a.name, fingerprint(keys));
  text.add("Give it to an operator. Afterwards, copy the operator's cluster.toml here.");
  return {{{"file", a.request}, {"fingerprint", fingerprint(keys)}}, text};
}

}  // namespace

void add_client_command(Subcommand app, const GlobalOptions& options) {
  const auto a = std::make_shared<ClientArguments>();
  Subcommand client = app.add_subcommand("client", "list, add or revoke clients, or give them new keys");
  client.needs_subcommand();
  const auto change = [&](const std::string& name, const std::string& help,
                          Clients::value_type (*work)(OperatorSession&, const ClientArguments&)) {
    Subcommand command = client.add_subcommand(name, help).needs(kRunningGroup);
    command.add_option("NAME", a->name, "the client's name").required();
    command.add_option("--as", a->as, "the operator who signs this (default: one whose key is on this machine)");
    command.runs([&options, a, work, rotates = name == "rotate"] {
      // An operator who was interrupted while rotating their own keys may only have to switch to the new ones.
      if (rotates && a->request.empty() && a->name == operator_name(open_cluster(options.cluster()), a->as) &&
          finish_own_rotation(open_cluster(options.cluster()), a->name, std::cerr)) {
        options.printer().print(client_result(*open_cluster(options.cluster()).config.client_named(a->name)));
        return int{kDone};
      }
      return as_operator(options, a->as,
                         [&](OperatorSession& session) { options.printer().print(client_result(work(session, *a))); });
    });
    return command;
  };
  const std::string with_request =
      "a file from 'client request'; without it, the client's keys are made on this machine";
  add_show_group_action(client.add_subcommand("list", "list all clients, with their roles"), options, true);

  Subcommand command = change("add", "add a new client", [](OperatorSession& session, const ClientArguments& given) {
    return add_client(session, given.name, *role_named(given.role), given.request);
  });
  command.add_option("--role", a->role, "the client's role, which decides what it may do; a desk sends bookings")
      .required()
      .one_of({"desk", "operator", "reader", "coordinator"});
  command.add_option("--request", a->request, with_request);

  command = change("rotate", "give a client new keys; its old keys become invalid",
                   [](OperatorSession& session, const ClientArguments& given) {
                     return rotate_client(session, given.name, given.request);
                   });
  command.add_option("--request", a->request, with_request);

  change("revoke", "revoke a client's access permanently",
         [](OperatorSession& session, const ClientArguments& given) { return revoke_client(session, given.name); });

  command = client.add_subcommand("request", "on a client's machine: make keys, and a request file for an operator");
  command.add_option("NAME", a->name, "the client's name").required();
  command.add_option("FILE", a->request, "the request file to write; it holds no secret").required();
  command.runs([&options, a] { return request_keys(options, *a); });
}

}  // namespace breakwater::cli
