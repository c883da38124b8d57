#include "node/core/links/link_edit.h"

#include <algorithm>
#include <utility>

#include "node/core/links/deleted_list.h"
#include "schema/support/format.h"
#include "schema/support/printable.h"

namespace sedge::node {
namespace {

bool may_share_topics(const std::vector<std::string>& one, const std::vector<std::string>& other) {
    const auto has_match_in = [](const std::vector<std::string>& patterns, const std::vector<std::string>& names) {
        return std::ranges::any_of(names, [&](const std::string& each) { return link_matches(patterns, each); });
    };
    return has_match_in(one, other) || has_match_in(other, one);
}

// A receiver has one cursor for a source partition and direction, so each of two such links would pass the other's
// records.
Status check_shared_cursors(const LinkDefinition& link, const LinkRegister& value) {
    for (const StoredLink& each : value.links) {
        const LinkDefinition& other = each.definition;
        const bool has_same_remote = std::ranges::find_first_of(link.remotes, other.remotes) != link.remotes.end();
        if (other.name == link.name || !has_same_remote || remote_kind_of(link) == RemoteKind::mqtt) continue;
        const auto shares = [&](bool is_pull) {
            return link_target_topic(link, "*", "+", is_pull) == link_target_topic(other, "*", "+", is_pull) &&
                   may_share_topics(is_pull ? link.pull : link.push, is_pull ? other.pull : other.push);
        };
        // Kafka lets only one writer have a cursor.
        if (remote_kind_of(link) == RemoteKind::kafka && shares(false))
            return {
                ErrorCode::invalid_config,
                "link '" + other.name + "' pushes the same topics to the same place; replace that link, or use --as"};
        if (copies_same_keys(other, link) || (!shares(false) && !shares(true))) continue;
        return {ErrorCode::invalid_config,
                "link '" + other.name +
                    "' copies the same topics to the same place with other keys, and each link "
                    "would skip records of the other; give one link all key filters, or use --as"};
    }
    return {};
}

bool is_invited(const StoredLink& link) {
    return remote_kind_of(link.definition) == RemoteKind::sedge && !link.definition.remote.user.empty();
}

// Sites from one image or backup would otherwise all be the user who enrols first.
bool is_clone_with_own_user(const StoredLink& link, const StoredLink& old) {
    const std::string& first_mesh = old.definition.memory.mesh_id;
    return link.definition.remote.user != old.definition.remote.user &&
           (old.awaits_resume || (!first_mesh.empty() && first_mesh != link.definition.memory.mesh_id));
}

std::string kept_user_text(const StoredLink& old, const StoredLink& link) {
    const std::string& user = old.definition.remote.user;
    if (!is_invited(old) || link.definition.remote.user == user ||
        link.definition.public_key != old.definition.public_key)
        return {};
    return "the link keeps its user key, so it stays the user '" + printable(user) +
           "' if the hub has enrolled that; for another user, delete the link first";
}

// A replacement begins a topic where the link before it did.
void set_starts(const LinkEdit& edit, const LinkDefinition& old, LinkDefinition& link) {
    LinkMemory& memory = link.memory;
    const bool begins_anew = link.from_end != old.from_end;
    if (begins_anew || link.pull != old.pull || link.remotes != old.remotes) memory.pull_starts.reset();
    if (begins_anew || (!link.from_end && link.push != old.push)) memory.push_starts.reset();
    if (!edit.ends || (old.from_end && !old.push.empty() && !memory.push_starts)) return;
    std::vector<CopiedRange> starts = memory.push_starts.value_or(std::vector<CopiedRange>());
    for (const auto& [topic, ends] : *edit.ends) {
        if (old.from_end && link_matches(old.push, topic)) continue;
        for (const CopiedRange& each : ends) {
            if (std::ranges::count(starts, each.source, &CopiedRange::source) == 0) starts.push_back(each);
        }
    }
    memory.push_starts = starts.size() <= limits::kMaxLinkStarts ? std::optional(starts) : std::nullopt;
}

std::string left_session_text(const LinkDefinition& old, const LinkDefinition& link) {
    const std::string &former = link.memory.subscribed_as, &next = link.remote.client_id;
    if (former.empty() || next == old.remote.client_id || next == former) return {};
    return "the broker keeps what it has queued for the former client id '" + printable(former) +
           "'; to get that, give the link this --remote-client-id again";
}

// False if the register has no space for the link.
bool store_link(const StoredLink& link, LinkRegister& value) {
    LinkRegister next = value;
    next.set(link);
    if (!next.make_fit()) return false;
    value = std::move(next);
    return true;
}

Status links_are_full() {
    return {ErrorCode::invalid_config, formatted("the definitions of all links may have {} KB together, with their "
                                                 "certificates; use patterns with '*', or delete a link",
                                                 LinkRegister::kMaxBytes >> 10U)};
}

Status too_many_links() {
    return {ErrorCode::invalid_config, formatted("a mesh has at most {} links; delete one first", limits::kMaxLinks)};
}

Result<LinkResponse> restore_link(const LinkEdit& edit, const LinkKeyring& keyring, LinkRegister& value) {
    const auto response = [&keyring](const StoredLink& link, bool is_new) {
        return LinkResponse{link.definition, is_new, keyring.can_run(link) ? "" : unreadable_secret_text(link)};
    };
    if (const StoredLink* old = value.find(edit.name)) return response(*old, false);
    if (value.links.size() >= limits::kMaxLinks) return too_many_links();
    if (Status status = check_shared_cursors(edit.link.definition, value); !status.ok()) return status;
    if (!store_link(edit.link, value)) return links_are_full();
    return response(edit.link, true);
}

Result<LinkResponse> note_link(const LinkEdit& edit, LinkRegister& value) {
    const StoredLink* old = value.find(edit.name);
    if (edit.noted_id == 0) {
        // A link that runs already has begun a session of its own.
        if (old != nullptr) return LinkResponse{old->definition, false};
        LinkRegister next = value;
        next.inherited[edit.name] = {edit.noted.mesh_id, edit.noted.session_mesh, edit.noted.subscribed_as};
        if (next.inherited.size() > limits::kMaxLinks || !next.make_fit()) return links_are_full();
        value = std::move(next);
        return LinkResponse{{edit.name}};
    }
    if (old == nullptr || old->definition.id != edit.noted_id) return unknown_link(edit.name);
    StoredLink link = *old;
    LinkMemory& memory = link.definition.memory;
    if (!edit.noted.subscribed_as.empty()) memory.subscribed_as = edit.noted.subscribed_as;
    if (!edit.noted.far_id.empty()) memory.far_id = edit.noted.far_id;
    if (!memory.push_starts && !link.definition.from_end) memory.push_starts = edit.noted.push_starts;
    if (!memory.pull_starts) memory.pull_starts = edit.noted.pull_starts;
    for (const DeletedSource& each : edit.noted.deleted) note_deleted(each, memory.deleted);
    if (link == *old) return LinkResponse{link.definition, false};
    if (!store_link(link, value)) return links_are_full();
    return LinkResponse{link.definition};
}

Result<LinkResponse> put_link(const LinkEdit& edit, const LinkKeyring& keyring, LinkRegister& value) {
    StoredLink link = edit.link;
    LinkMemory& memory = link.definition.memory;
    const auto inherited = value.inherited.find(edit.name);
    if (inherited != value.inherited.end() && inherited->second.mesh_id == memory.mesh_id) memory = inherited->second;
    const StoredLink* old = value.find(edit.name);
    if (old != nullptr) {
        link.definition.created_ms = old->definition.created_ms;
        memory = old->definition.memory;
        // To create a link that a restore has paused is to ask for it to run.
        const bool replaces = edit.kind == LinkEdit::Kind::replace || old->awaits_resume;
        if (replaces && is_invited(*old) && !is_invited(link) && keyring.can_run(*old)) {
            return Status{ErrorCode::invalid_config,
                          "link '" + edit.name +
                              "' has made its own key for an invitation, which only the hub's admin could replace; "
                              "give --invitation again, or delete the link first"};
        }
        if (!is_clone_with_own_user(edit.link, *old)) keyring.keep_enrolment(*old, link);
        // A script that creates its links at each run must not resume one that an operator has paused.
        if (!replaces) link.definition.paused = old->definition.paused;
        LinkDefinition repeated = link.definition;
        repeated.id = old->definition.id;
        const bool can_run = keyring.can_run(*old);
        if (!can_run && !repeated.remote.user.empty()) repeated.public_key = old->definition.public_key;
        const bool is_same =
            repeated == old->definition && (!can_run || keyring.credentials_of(link) == keyring.credentials_of(*old));
        link.awaits_resume = old->awaits_resume && link.definition.paused;
        if (is_same && can_run && link.awaits_resume == old->awaits_resume) return LinkResponse{old->definition, false};
        if (!is_same && !replaces) {
            return Status{ErrorCode::link_exists, "link '" + edit.name + "' exists already, with another definition"};
        }
    } else if (value.links.size() >= limits::kMaxLinks) {
        return too_many_links();
    }
    if (Status status = check_shared_cursors(link.definition, value); !status.ok()) return status;
    set_starts(edit, old != nullptr ? old->definition : LinkDefinition{}, link.definition);
    if (old != nullptr && old->definition.remotes != link.definition.remotes) memory.subscribed_as = memory.far_id = "";
    if (link.definition.pull.empty()) memory.subscribed_as.clear();
    std::erase_if(memory.deleted, [&link](const DeletedSource& each) {
        const std::vector<std::string>& copied = each.is_pull ? link.definition.pull : link.definition.push;
        return each.topic.empty() ? copied.empty() : !link_matches(copied, each.topic);
    });
    std::string warning =
        old != nullptr ? left_session_text(old->definition, link.definition) + kept_user_text(*old, link) : "";
    if (!store_link(link, value)) {
        memory.push_starts.reset();
        if (!store_link(link, value)) return links_are_full();
    }
    if (edit.ends && !memory.push_starts) {
        warning += warning.empty() ? "" : "; ";
        warning +=
            "the mesh cannot store where these partitions end, so the records' timestamps decide where the link begins";
    }
    return LinkResponse{std::move(link.definition), true, std::move(warning)};
}

}  // namespace

Result<LinkResponse> apply_link_edit(const LinkEdit& edit, const LinkKeyring& keyring, LinkRegister& value) {
    if (edit.kind == LinkEdit::Kind::create || edit.kind == LinkEdit::Kind::replace)
        return put_link(edit, keyring, value);
    if (edit.kind == LinkEdit::Kind::restore) return restore_link(edit, keyring, value);
    if (edit.kind == LinkEdit::Kind::note) return note_link(edit, value);
    const StoredLink* old = value.find(edit.name);
    if (old == nullptr) return unknown_link(edit.name);
    StoredLink link = *old;
    if (edit.kind == LinkEdit::Kind::erase) {
        value.erase(edit.name);
        value.make_fit();
        return LinkResponse{std::move(link.definition)};
    }
    LinkDefinition& altered = link.definition;
    altered.paused = edit.paused.value_or(altered.paused);
    link.awaits_resume = link.awaits_resume && altered.paused;
    altered.rate = edit.rate.value_or(altered.rate);
    altered.priority = edit.priority.value_or(altered.priority);
    if (Status status = check_link(altered); !status.ok()) return status;
    LinkResponse response{altered, altered != old->definition};
    if (edit.paused == false && !old->definition.paused) ++altered.memory.resumes;
    value.set(std::move(link));
    return response;
}

Status unknown_link(std::string_view name) {
    return {ErrorCode::unknown_link, "there is no link '" + printable(excerpt(name)) + "'"};
}

}  // namespace sedge::node
