#include "client/cli/mqtt/lag_warning.h"

#include "client/cli/output/complaint.h"
#include "schema/support/counted.h"
#include "schema/support/format.h"

namespace sedge::cli {

void warn_of_overtaking(backup::MeshCalls& calls) {
    const Reply reply = calls.call({}, ListLinksRequest{});
    if (!reply.status.ok()) return;
    for (const LinkInfo& each : std::get<ListLinksResponse>(reply.body).links) {
        if (each.link.push.empty() || each.status.lag_records == 0) continue;
        complain(
            formatted("warning: the link '{}' has a lag of {}, which the next messages of a moved MQTT topic "
                      "may overtake; publish their retained messages again once the lag is 0",
                      each.link.name, counted(each.status.lag_records, "record")));
    }
}

}  // namespace sedge::cli
