// For a command that consists of one request to any node.
#pragma once

#include <string>

#include "client/cli/backup/mesh_calls.h"

namespace sedge::cli {

// Returns then(calls, response), or the ExitCode of a failure to do `what`.
template <class Response, class Then>
int with_response(const Context& context, const std::string& what, const RequestBody& request, Then then) {
    if (const auto cluster = backup::first_contact(context); !cluster.ok())
        return report_failure(context, what, cluster.status());
    Context patient = context;
    patient.timeout_given = true;
    backup::MeshCalls calls(patient);
    const Reply reply = calls.call({}, request);
    return reply.status.ok() ? then(calls, std::get<Response>(reply.body))
                             : report_failure(context, what, reply.status);
}

}  // namespace sedge::cli
