// Converts booking commands, group commands and their results to JSON, and JSON values to words.
#include "cli/output/output.hpp"

#include <fmt/chrono.h>
#include <fmt/ranges.h>
#include <unistd.h>
#include <algorithm>
#include <cmath>
#include <cstring>
#include <ctime>
#include <fstream>

#include "booking/command_kind.hpp"
#include "booking/fields.hpp"
#include "core/sessions/request_number.hpp"
#include "core/text/printable.hpp"
#include "gateway/api/responses.hpp"
#include "replica/reconfig/commands.hpp"
#include "sdk/config/user_error.hpp"
#include "sdk/verify/proofs.hpp"
#include "store/files/durable_tree.hpp"
#include "store/files/new_files.hpp"

namespace breakwater::cli {

namespace {

constexpr std::size_t kMaxVoyagesInLine = 4, kVoyageLineColumns = 100;

void put_guard(Json& json, const booking::Guard& guard) {
  if (guard.fence) json["fence"] = fmt::format("{}:{}", guard.fence->job, guard.fence->token);
  if (guard.epoch) json["epoch"] = *guard.epoch;
  if (guard.unless_cancelled) json["unless_cancelled"] = true;
}

void put_voyages(Json& json, const std::vector<std::string>& voyages) {
  if (!voyages.empty()) json["voyage"] = voyages.front();
  json["voyages"] = voyages;
}

Json booking_json(const booking::BookingView& view, const Clients& clients) {
  Json json = object_of<7>("booking", view.booking);
  put_voyages(json, view.voyages);
  json["suite"] = view.suite;
  json["class"] = view.suite_class;
  json["state"] = name_of(view.state);
  json["owner"] = audit::client_name(clients, view.owner);
  if (view.hold_expires_us) json["hold_expires_us"] = *view.hold_expires_us;
  return json;
}

Json suite_json(const booking::SuiteView& suite) {
  return {{"suite", suite.suite},
          {"class", suite.suite_class},
          {"state", name_of(suite.state)},
          {"booking", or_null(suite.booking)}};
}

Json group_command_json(const GroupCommand& command) {
  return std::visit(
      booking::Overloaded{
          [](const Approve& approve) { return Json{{"kind", "approve"}, {"proposal", describe(approve.proposal)}}; },
          [](const ReadinessCheck&) { return Json{{"kind", "readiness-check"}}; },
          [](const Reconfigure& request) {
            Json ready = Json::array();
            for (const auto& [id, signature] : request.ready) ready.push_back(id);
            return Json{{"kind", "reconfigure"},
                        {"plan", to_hex(request.plan.view().first(8))},
                        {"readiness_check", request.readiness_check.value},
                        {"ready", std::move(ready)}};
          },
      },
      command);
}

Json group_outcome_json(const GroupResult& result) {
  const bool is_done = result.reason == GroupReason::none;
  const bool awaits_approvals = result.reason == GroupReason::approvals_missing;
  Json details = nullptr;
  if (awaits_approvals) details["approvals"] = result.approvals;
  for (const ReplicaId id : result.missing) details["missing"].push_back(id.value);
  return {{"outcome", is_done || awaits_approvals ? "accepted" : "refused"},
          {"reason", is_done ? Json(nullptr) : Json(name_of(result.reason))},
          {"result", std::move(details)}};
}

Json view_json(const booking::Result& result, const Clients& clients) {
  return std::visit(
      booking::Overloaded{
          [](std::monostate) { return Json(nullptr); },
          [](const booking::OpenView& v) {
            return Json{{"voyage", v.voyage}, {"class", v.suite_class}, {"suites", v.suites}};
          },
          [&](const booking::BookingView& v) { return booking_json(v, clients); },
          [&](const booking::PartyView& v) {
            Json bookings = Json::array();
            for (const booking::BookingView& booking : v.bookings) bookings.push_back(booking_json(booking, clients));
            return Json{{"bookings", std::move(bookings)}};
          },
          [&](const booking::WaitView& v) {
            return Json{{"booking", v.booking},   {"voyage", v.voyage}, {"voyages", Json::array({v.voyage})},
                        {"class", v.suite_class}, {"state", "waiting"}, {"owner", audit::client_name(clients, v.owner)},
                        {"place", v.place}};
          },
          [](const booking::ClosedView& v) { return Json{{"voyage", v.voyage}, {"bookings", v.bookings}}; },
          [](const booking::VoyageView& v) {
            Json suites = Json::array();
            for (const booking::SuiteView& suite : v.suites) suites.push_back(suite_json(suite));
            Json json{{"voyage", v.voyage}, {"suites", std::move(suites)}};
            if (v.has_more) json["has_more"] = true;
            return json;
          },
          [](const booking::ShardView& v) {
            return Json{{"shard", v.shard}, {"owner", or_null(v.owner)}, {"epoch", v.epoch}};
          },
          [](const booking::JobView& v) {
            return Json{{"job", v.job},
                        {"token", v.token},
                        {"candidate", v.lease ? Json(v.lease->candidate) : Json(nullptr)},
                        {"lease_expires_us", v.lease ? Json(v.lease->expires_us) : Json(nullptr)}};
          },
          [](const booking::EpochView& v) { return Json{{"epoch", v.epoch}}; },
          [](const booking::ClassesView&) { return Json(nullptr); },  // only refusals have these two
          [](const booking::SplitView&) { return Json(nullptr); },
      },
      result.view);
}

Json executed_json(ByteView encoded, const Program& program, const Clients& clients) {
  if (const auto result = decode_group_result(encoded)) return group_outcome_json(*result);
  if (!program.books()) return {{"outcome", "executed"}, {"reason", nullptr}, {"result", {{"text", as_text(encoded)}}}};
  const auto result = booking::decode_result(encoded);
  return result ? outcome_json(*result, clients) : Json(nullptr);
}

}  // namespace

Json rounded(double value) { return std::round(value * 1000) / 1000; }
Json rounded(const std::optional<double>& value) { return value ? rounded(*value) : Json(nullptr); }

std::string as_word(const Json& value) {
  const auto is_plain = [](char c) { return c > ' ' && c <= '~' && c != ',' && c != '=' && c != '"'; };
  if (value.is_string() && std::ranges::all_of(text_of(value), is_plain)) return text_of(value);
  return value.is_number_unsigned() ? std::to_string(value.get<std::uint64_t>()) : json_line(value);
}

std::vector<std::pair<std::string, std::string>> field_words(const Json& object) {
  std::vector<std::pair<std::string, std::string>> words;
  if (!object.is_object()) return words;
  const bool has_several = object.contains("voyages") && object["voyages"].size() > 1;
  words.reserve(object.size());
  for (const auto& [key, value] : object.get_ref<const Json::object_t&>()) {
    if (key == "kind" || key == (has_several ? "voyage" : "voyages")) continue;
    words.emplace_back(key, key == "voyages" ? voyages_text(value.get<std::vector<std::string>>()) : as_word(value));
  }
  return words;
}

std::string voyages_text(const std::vector<std::string>& voyages) {
  if (voyages.size() > kMaxVoyagesInLine)
    return fmt::format("{},...,{} ({})", as_word(voyages.front()), as_word(voyages.back()), voyages.size());
  std::string text;
  for (const std::string& voyage : voyages) text += (text.empty() ? "" : ",") + as_word(voyage);
  return text;
}

std::string voyage_lines(const std::vector<std::string>& voyages) {
  if (voyages.size() <= kMaxVoyagesInLine) return "";
  std::string lines;
  for (const std::string& voyage : voyages) {
    const std::string word = " " + as_word(voyage);
    if (lines.empty() || lines.size() - lines.rfind('\n') + word.size() > kVoyageLineColumns) lines += "\n   ";
    lines += word;
  }
  return lines;
}

std::string call_text(const Json& call) {
  if (call.is_null()) return "";
  std::vector<std::string> parts;
  if (!call["key"].is_null()) parts.push_back("key " + printable(as_word(call["key"])));
  if (!call["deadline_us"].is_null()) parts.push_back("deadline " + utc_text(call["deadline_us"]));
  return fmt::format("{}", fmt::join(parts, ", "));
}

std::string utc_text(std::uint64_t us) {
  return fmt::format("{:%F %T} UTC", fmt::gmtime(static_cast<std::time_t>(us / 1'000'000)));
}

std::string request_name(RequestNumber number) {
  if (session_of(number) == kSharedSession) return std::to_string(number.value);
  return fmt::format("{}:{}", session_of(number).value, position_of(number));
}

Json request_json(RequestNumber number) {
  return session_of(number) == kSharedSession ? Json(number.value) : Json(request_name(number));
}

Json command_json(ByteView encoded, const Program& program) {
  if (const auto command = decode_group_command(encoded)) return group_command_json(*command);
  if (!program.books()) return {{"kind", "send"}, {"text", as_text(encoded)}};
  return command_json(booking::decode_command(encoded));
}

Json outcome_json(const CommandOutcome& outcome, const Program& program, const Clients& clients) {
  if (outcome.status == CallStatus::results_dropped)
    return {{"outcome", "unknown"}, {"reason", nullptr}, {"result", nullptr}, {"repeated", true}};
  if (outcome.status != CallStatus::executed && outcome.status != CallStatus::repeated)
    return {{"outcome", "not_run"}, {"reason", name_of(outcome.status)}, {"result", nullptr}};

  Json json = executed_json(outcome.result, program, clients);
  if (outcome.status == CallStatus::repeated && !json.is_null())
    json.update({{"repeated", true}, {"first_sequence", outcome.first_slot.value}});
  return json;
}

Json call_json(const CallHeader& call) {
  const Json deadline_us = call.deadline.value == 0 ? Json(nullptr) : Json(call.deadline.value);
  return object_of("key", or_null(call.key), "deadline_us", deadline_us);
}

Json command_json(const std::optional<booking::Command>& command) {
  if (!command) return {{"kind", "malformed"}};
  Json json = object_of<7>("kind", booking::kind_of(*command));
  const auto put = [&]<class T>(const booking::Field& field, const T& value) {
    if (!field.is_required && value == T{}) return;
    if constexpr (std::is_same_v<T, std::vector<std::string>>) {
      if (std::string_view(field.name) == "voyages") return put_voyages(json, value);
    }
    if constexpr (requires { value.has_value(); }) json[field.name] = *value;
    else json[field.name] = value;
  };

  std::visit([&]<class C>(const C& c) { C::fields(c, put); }, *command);
  if (const auto* wait = std::get_if<booking::Wait>(&*command)) put_voyages(json, {wait->voyage});
  if (std::holds_alternative<booking::ShowEpoch>(*command)) json["epoch"] = true;
  put_guard(json, guard_of(*command));
  return json;
}

Json outcome_json(const booking::Result& result, const Clients& clients) {
  Json view = view_json(result, clients);
  if (result.accepted) return object_of("outcome", "accepted", "reason", nullptr, "result", std::move(view));
  Json json = {{"outcome", "refused"}, {"reason", name_of(result.reason)}, {"result", nullptr}};
  gateway::add_split_stay(json, result);
  if (!view.is_null()) json["existing"] = std::move(view);
  return json;
}

std::string_view verdict_name(audit::Verdict verdict) {
  switch (verdict) {
    case audit::Verdict::safe: return "safe";
    case audit::Verdict::violated: return "violated";
    case audit::Verdict::indeterminate: break;
  }
  return "indeterminate";
}

Json sales_json(const std::vector<audit::DoubleSale>& double_sold) {
  Json sales = Json::array();
  for (const audit::DoubleSale& sale : double_sold) {
    sales.push_back({{"voyage", sale.suite.voyage},
                     {"suite", sale.suite.suite},
                     {"bookings", sale.bookings},
                     {"sequence", sale.sequence.value}});
  }
  return sales;
}

void expect_writable(std::string_view option, const std::filesystem::path& file) {
  std::error_code ignored;
  const std::filesystem::path target = std::filesystem::exists(file, ignored) ? file : file.parent_path() / ".";
  if (!std::filesystem::is_directory(file, ignored) && ::access(target.c_str(), W_OK) == 0) return;
  throw UserError(
      fmt::format("{} {}: cannot be written; name a file in a directory that exists and that you may write to", option,
                  file.string()));
}

void write_whole_file(const std::filesystem::path& file, std::string_view text) {
  create_empty_file(file, 0666);
  std::ofstream out(file, std::ios::binary);
  out << text << std::flush;
  if (!out) throw UserError(fmt::format("cannot write {}: {}; check that path", file.string(), std::strerror(errno)));
  sync_tree(file);
}

namespace {

std::string lower_extension(const std::filesystem::path& file) {
  std::string extension = file.extension();
  std::ranges::transform(extension, extension.begin(), [](unsigned char letter) { return std::tolower(letter); });
  return extension;
}

}  // namespace

bool is_named_as_picture(const std::filesystem::path& file) {
  return std::ranges::contains(std::array{".svg", ".png", ".jpg", ".jpeg", ".pdf"}, lower_extension(file));
}

bool is_named_as_svg(const std::filesystem::path& file) { return lower_extension(file) == ".svg"; }

}  // namespace breakwater::cli
