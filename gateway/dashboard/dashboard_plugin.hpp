// The one place where the lab plugs into the gateway: it adds buttons to the dashboard. Without a plug-in, the
// dashboard only shows the group.
#pragma once

#include "admin/health/group_status.hpp"
#include "gateway/http/json.hpp"
#include "gateway/http/route.hpp"

namespace breakwater::gateway {

// Any thread may call it.
class DashboardPlugin {
 public:
  virtual ~DashboardPlugin() = default;

  // The dashboard's page with the buttons. `settings` are those of dashboard_page().
  virtual std::string page(Json settings) const = 0;
  // The route that the buttons call.
  virtual Route route() = 0;
  // True while the action of a button is under way.
  virtual bool is_busy() const = 0;
  // Called after each poll of the group, as long as somebody looks at the dashboard.
  virtual void observe(const GroupStatus& group) = 0;
};

}  // namespace breakwater::gateway
