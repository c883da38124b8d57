#include "client/cli/backup/link_backup.h"

#include <algorithm>

#include "schema/remote/remote_rules.h"

namespace sedge::cli::backup {
namespace {

// A definition does not tell whether a link with TLS has certificates of its own.
bool may_need_secret(const LinkDefinition& link) {
    return !link.public_key.empty() || !link.remote.user.empty() || !link.remote.proxy_user.empty() ||
           !link.remote.profile.empty() ||
           std::ranges::any_of(link.remotes, [](const std::string& each) { return split_remote(each).uses_tls; });
}

// For a node of release 0.4, or a user who is not the admin. A link keeps the secrets that an earlier run has saved.
Result<std::vector<SealedLink>> listed_links(MeshCalls& mesh, const std::vector<SealedLink>& saved) {
    const Reply reply = mesh.call({}, ListLinksRequest{});
    if (!reply.status.ok()) return reply.status;
    std::vector<SealedLink> links;
    for (const LinkInfo& each : std::get<ListLinksResponse>(reply.body).links) {
        const auto earlier = std::ranges::find(saved, each.link.id, [](const SealedLink& one) { return one.link.id; });
        if (earlier == saved.end()) {
            links.push_back({each.link, {}, may_need_secret(each.link)});
            continue;
        }
        LinkMemory& memory =
            links.emplace_back(SealedLink{each.link, earlier->secrets, earlier->lacks_secret}).link.memory;
        memory.push_starts = earlier->link.memory.push_starts;
        memory.pull_starts = earlier->link.memory.pull_starts;
    }
    return links;
}

const char* why_secret_is_missing(const Status& export_status) {
    if (export_status.ok()) return "this mesh has no mesh secret to seal them with";
    return export_status.code == ErrorCode::not_authorized ? "only the admin can back them up"
                                                           : "the node is too old to export them";
}

// A restored topic has its offsets under a new id, and none of its epochs.
void move_starts(std::vector<CopiedRange>& starts, const TopicCopy& copy, const TopicId& new_id) {
    for (std::uint32_t index = 0; index < copy.partitions.size(); ++index) {
        const auto start = std::ranges::find(starts, source_tag(copy.id, {index}), &CopiedRange::source);
        if (start == starts.end()) continue;
        *start = {source_tag(new_id, {index}), Epoch{UINT32_MAX}, {}, std::min(start->end, copy.partitions[index].end)};
    }
}

SealedLink link_to_restore(SealedLink sealed, const Manifest& manifest, const std::vector<TopicPlan>& topics) {
    LinkMemory& memory = sealed.link.memory;
    const auto session = manifest.link_sessions.find(sealed.link.name);
    memory.session_mesh = session == manifest.link_sessions.end() ? "" : session->second.session_mesh;
    if (!memory.push_starts) return sealed;
    for (const TopicPlan& topic : topics) move_starts(*memory.push_starts, manifest.copies[topic.copy], topic.id);
    return sealed;
}

}  // namespace

void back_up_links(MeshCalls& mesh, Manifest& manifest, Report& report) {
    const Reply exported = mesh.call({}, ExportLinksRequest{});
    auto links = [&]() -> Result<std::vector<SealedLink>> {
        if (exported.status.ok()) return std::get<ExportLinksResponse>(exported.body).links;
        if (!is_not_offered(exported.status)) return exported.status;
        return listed_links(mesh, manifest.links.value_or(std::vector<SealedLink>()));
    }();
    if (!links.ok() && links.status().code == ErrorCode::not_authorized)
        return report.advise("the links are not backed up, because this user may not see them");
    if (!links.ok()) return report.problem("the links are not backed up", links.status());
    manifest.link_sessions.clear();
    for (const auto& [link, secrets, lacks_secret] : *links) {
        if (lacks_secret) {
            report.advise("the link '" + link.name +
                          "' is backed up without its key, password or certificates, since " +
                          why_secret_is_missing(exported.status) + "; keep them, and its `sedge link create` command");
        }
        if (remote_kind_of(link) != RemoteKind::mqtt || link.pull.empty()) continue;
        manifest.link_sessions[link.name] = {
            {}, std::string(mqtt_session_mesh_of(link, manifest.mesh_id)), link.memory.subscribed_as};
    }
    manifest.links = std::move(links).value();
}

void restore_links(MeshCalls& mesh, const Manifest& manifest, const std::vector<TopicPlan>& topics, Report& report) {
    if (!manifest.links)
        return report.advise("the backup does not say which links its mesh had; create them again, if it had any");
    for (const SealedLink& each : *manifest.links) {
        const std::string subject = "the link '" + each.link.name + "' ";
        const Reply reply = mesh.call({}, RestoreLinkRequest{link_to_restore(each, manifest, topics)});
        if (!reply.status.ok()) {
            const bool is_too_old = is_not_offered(reply.status) && reply.status.code != ErrorCode::not_authorized;
            report.problem(subject + "is not restored: " +
                           (is_too_old ? "the node is too old; upgrade all nodes first" : reply.status.message) +
                           "; --no-links leaves out the links");
        } else if (const auto& response = std::get<LinkResponse>(reply.body); !response.warning.empty()) {
            report.advise(subject + "cannot run yet: " + response.warning);
        } else if (response.link.paused) {
            report.advise(subject + "is paused. Unless this restore is a trial, run: sedge link resume " +
                          each.link.name);
        }
    }
}

void restore_link_sessions(MeshCalls& mesh, const Manifest& manifest, Report& report) {
    for (const auto& [name, memory] : manifest.link_sessions) {
        const Reply reply = mesh.call({}, NoteLinkRequest{name, 0, memory});
        const auto* noted = reply.status.ok() ? std::get_if<LinkResponse>(&reply.body) : nullptr;
        if (noted != nullptr && noted->changed) {
            report.note("create the link '" + name + "' again: under this name it gets what its broker has queued");
        } else if (!memory.subscribed_as.empty() &&
                   (noted == nullptr || noted->link.memory.subscribed_as != memory.subscribed_as)) {
            report.note("the link '" + name + "' gets what its broker has queued only with --remote-client-id " +
                        memory.subscribed_as);
        }
    }
}

}  // namespace sedge::cli::backup
