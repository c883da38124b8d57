// The links of a backup: how they are read from a mesh, and restored into one.
#pragma once

#include <vector>

#include "client/cli/backup/mesh_calls.h"
#include "client/cli/backup/report.h"
#include "client/cli/backup/restore_plan.h"

namespace sedge::cli::backup {

// Replaces the manifest's links, and their sessions at MQTT brokers. Reports each link that goes without its secret.
void back_up_links(MeshCalls& mesh, Manifest& manifest, Report& report);

// Adds the links that the mesh lacks, paused, and reports how each gets to run. `topics` exist in the mesh.
void restore_links(MeshCalls& mesh, const Manifest& manifest, const std::vector<TopicPlan>& topics, Report& report);

// Leaves the backup's sessions at MQTT brokers to the links that the mesh does not have yet.
void restore_link_sessions(MeshCalls& mesh, const Manifest& manifest, Report& report);

}  // namespace sedge::cli::backup
