// lab: serves the page on which the user attacks the simulated engines.
#include "admin/interrupts.hpp"
#include "cli/commands/commands.hpp"
#include "cli/lab/simulator_options.hpp"
#include "lab/pages/lab_site.hpp"
#include "lab/scenario/file.hpp"
#include "lab/scenario/shipped.hpp"

namespace breakwater::cli {

namespace {

struct LabArguments {
  std::string file, listen = "127.0.0.1:0";
};

int serve_lab(const GlobalOptions& options, const LabArguments& a) {
  const scenario::ShippedFile first_lesson = scenario::shipped_files().front();
  const std::string name = a.file.empty() ? first_lesson.name : a.file;
  const std::string text = a.file.empty() ? std::string(first_lesson.text) : read_file_or_shipped(a.file);
  const scenario::Scenario opening = or_throw(scenario::parse(text, name, scenario::Target::simulator));
  if (scenario::to_toml(opening).size() > gateway::HttpServer::kMaxBodyBytes / 2)
    throw user_error("{0} is too long for the page; make it shorter with 'scenario shrink {0}'", name);

  gateway::HttpServer server(a.listen);
  if (!server.is_on_loopback())
    throw UserError("the lab listens only on loopback; use --listen 127.0.0.1:PORT, and reach it with 'ssh -L'");
  gateway::HttpServer::Handler site = scenario::make_lab_site(server, opening);

  catch_interrupts();
  const std::string url = fmt::format("http://{}/", server.address());
  options.printer().print(
      {{{"url", url}}, Lines("the lab is at {}\nopen that in a browser; Ctrl-C ends the lab", url)});
  server.run(std::move(site), was_interrupted, {});
  return kDone;
}

}  // namespace

void add_lab_command(Subcommand app, const GlobalOptions& options) {
  Subcommand command = app.add_subcommand("lab", "attack the engines in your browser, with a course of lessons");
  const auto a = std::make_shared<LabArguments>();
  command.add_option("file", a->file, "a scenario file, or a name from 'scenario list' (default: the first lesson)");
  command.add_option("--listen", a->listen, "HOST:PORT on loopback; port 0 chooses a free port").show_default();
  command.runs([&options, a] { return serve_lab(options, *a); });
}

}  // namespace breakwater::cli
