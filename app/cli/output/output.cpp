#include "app/cli/output/output.hpp"

#include <fmt/format.h>
#include <algorithm>
#include <cmath>
#include <iostream>

#include "booking/command_kind.hpp"
#include "booking/fields.hpp"
#include "replica/reconfig/commands.hpp"

namespace breakwater::cli {

namespace {

template <class T>
Json field_json(const T& value) {
  return value;
}
template <class T>
Json field_json(const std::optional<T>& value) {
  return *value;
}

void put_guard(Json& json, const booking::Guard& guard) {
  if (guard.fence) json["fence"] = fmt::format("{}:{}", guard.fence->job, guard.fence->token);
  if (guard.epoch) json["epoch"] = *guard.epoch;
}

Json booking_json(const booking::BookingView& view) {
  Json json = {{"booking", view.booking}, {"voyage", view.voyage}, {"suite", view.suite}};
  if (view.state) json["state"] = name_of(*view.state);
  if (view.hold_expires_us) json["hold_expires_us"] = *view.hold_expires_us;
  return json;
}

Json suite_json(const booking::SuiteView& suite) {
  return {{"suite", suite.suite},
          {"class", suite.suite_class},
          {"state", name_of(suite.state)},
          {"booking", suite.booking ? Json(*suite.booking) : Json(nullptr)}};
}

std::string short_name(const Digest& digest) { return to_hex(digest.view()).substr(0, 16); }

Json group_command_json(const GroupCommand& command) {
  return std::visit(
      booking::Overloaded{
          [](const Approve& approve) { return Json{{"kind", "approve"}, {"proposal", describe(approve.proposal)}}; },
          [](const ReadinessCheck&) { return Json{{"kind", "roll-call"}}; },
          [](const Reconfigure& request) {
            Json ready = Json::array();
            for (const auto& [id, signature] : request.ready) ready.push_back(id);
            return Json{{"kind", "reconfigure"},
                        {"plan", short_name(request.plan)},
                        {"roll_call", request.readiness_check.value},
                        {"ready", std::move(ready)}};
          },
      },
      command);
}

Json group_outcome_json(const GroupResult& result) {
  const bool is_done = result.reason == GroupReason::none, counts = result.reason == GroupReason::approvals_missing;
  Json details = nullptr;
  if (counts) details["approvals"] = result.approvals;
  for (const ReplicaId id : result.missing) details["missing"].push_back(id.value);
  return {{"outcome", is_done || counts ? "accepted" : "refused"},
          {"reason", is_done ? Json(nullptr) : Json(name_of(result.reason))},
          {"result", std::move(details)}};
}

}  // namespace

Json rounded(double value) { return std::round(value * 1000) / 1000; }
Json rounded(const std::optional<double>& value) { return value ? rounded(*value) : Json(nullptr); }

std::string as_word(const Json& value) {
  const auto is_plain = [](char c) { return c > ' ' && c <= '~' && c != ',' && c != '=' && c != '"'; };
  if (value.is_string() && std::ranges::all_of(value.get<std::string>(), is_plain)) return value.get<std::string>();
  return value.dump(-1, ' ', false, Json::error_handler_t::replace);
}

void print_json(const Json& json) {
  // Names are free text within limits. Invalid UTF-8 was already refused as malformed.
  std::cout << json.dump(-1, ' ', false, Json::error_handler_t::replace) << std::endl;
}

Json command_json(ByteView encoded, const Program& program) {
  if (const auto command = decode_group_command(encoded)) return group_command_json(*command);
  if (!program.books()) return {{"kind", "send"}, {"text", as_text(encoded)}};
  return command_json(booking::decode_command(encoded));
}

Json outcome_json(ByteView encoded, const Program& program) {
  if (const auto result = decode_group_result(encoded)) return group_outcome_json(*result);
  if (!program.books()) return {{"outcome", "executed"}, {"reason", nullptr}, {"result", {{"text", as_text(encoded)}}}};
  const auto result = booking::decode_result(encoded);
  if (!result) return nullptr;
  return {{"outcome", outcome_name(*result)}, {"reason", reason_json(*result)}, {"result", result_json(*result)}};
}

Json command_json(const std::optional<booking::Command>& command) {
  if (!command) return {{"kind", "malformed"}};
  Json json = {{"kind", booking::kind_of(*command)}};
  const auto put = [&]<class T>(const booking::Field& field, const T& value) {
    if (field.is_required || value != T{}) json[field.name] = field_json(value);
  };
  std::visit([&]<class C>(const C& c) { C::fields(c, put); }, *command);
  if (std::holds_alternative<booking::ShowEpoch>(*command)) json["epoch"] = true;
  put_guard(json, guard_of(*command));
  return json;
}

Json result_json(const booking::Result& result) {
  return std::visit(
      booking::Overloaded{
          [](std::monostate) { return Json(nullptr); },
          [](const booking::OpenView& v) {
            return Json{{"voyage", v.voyage}, {"class", v.suite_class}, {"suites", v.suites}};
          },
          [](const booking::BookingView& v) { return booking_json(v); },
          [](const booking::PartyView& v) {
            Json bookings = Json::array();
            for (const booking::BookingView& booking : v.bookings) bookings.push_back(booking_json(booking));
            return Json{{"bookings", std::move(bookings)}};
          },
          [](const booking::WaitView& v) {
            return Json{{"booking", v.booking},
                        {"voyage", v.voyage},
                        {"class", v.suite_class},
                        {"state", "waiting"},
                        {"place", v.place}};
          },
          [](const booking::ClosedView& v) { return Json{{"voyage", v.voyage}, {"bookings", v.bookings}}; },
          [](const booking::VoyageView& v) {
            Json suites = Json::array();
            for (const booking::SuiteView& suite : v.suites) suites.push_back(suite_json(suite));
            return Json{{"voyage", v.voyage}, {"suites", std::move(suites)}};
          },
          [](const booking::ShardView& v) {
            return Json{{"shard", v.shard}, {"owner", v.owner ? Json(*v.owner) : Json(nullptr)}, {"epoch", v.epoch}};
          },
          [](const booking::JobView& v) {
            return Json{{"job", v.job},
                        {"token", v.token},
                        {"candidate", v.lease ? Json(v.lease->candidate) : Json(nullptr)},
                        {"lease_expires_us", v.lease ? Json(v.lease->expires_us) : Json(nullptr)}};
          },
          [](const booking::EpochView& v) { return Json{{"epoch", v.epoch}}; },
          [](const booking::ClassesView&) { return Json(nullptr); },  // of a refusal
      },
      result.view);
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

Json reason_json(const booking::Result& result) {
  return result.accepted ? Json(nullptr) : Json(name_of(result.reason));
}

std::string_view outcome_name(const booking::Result& result) { return result.accepted ? "accepted" : "refused"; }

}  // namespace breakwater::cli
