#include "node/core/links/link_register.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include "node/core/consensus/register_codec.h"
#include "node/core/links/deleted_list.h"
#include "schema/batch/crc32c.h"
#include "schema/codec/link_messages.h"
#include "schema/mqtt/topic_names.h"

namespace sedge::node {
namespace {

constexpr std::uint64_t kLinkRegisterFormat = 1;
constexpr std::uint32_t kLinkRegisterElements = 4, kStoredLinkElements = 2, kSealedSecretElements = 2;
constexpr std::uint32_t kDroppedFilterElements = 2;

// Each link may gain all but one of its copies later, and a rate, a priority and a pause.
constexpr std::size_t kLinkGrowthBytes =
    (StoredLink::kMaxSecrets - 1) * (SealedSecret::kMaxBytes + sizeof(CurveKey) + 8) + 40;
// So much of the links' memories takes nothing from what their owner may define.
constexpr std::size_t kFreeMemoryBytes = 3'500;
static_assert(LinkRegister::kMaxBytes + kFreeMemoryBytes + limits::kMaxLinks * kLinkGrowthBytes + 1024 <
              register_limits::kMaxValueBytes);

std::string_view stored_name(const StoredLink& link) { return link.definition.name; }

void write_sealed_secrets(MsgpackWriter& writer, const std::vector<SealedSecret>& secrets) {
    writer.array(static_cast<std::uint32_t>(secrets.size()));
    for (const SealedSecret& secret : secrets) {
        writer.array(kSealedSecretElements);
        secret.mesh_key ? writer.bin(std::as_bytes(std::span(*secret.mesh_key))) : writer.nil();
        writer.bin(secret.bytes);
    }
}

void write_stored_link(MsgpackWriter& writer, const StoredLink& link) {
    const std::uint32_t further = link.awaits_resume ? 2 : link.credentials.empty() ? 0 : 1;
    writer.array(kStoredLinkElements + further);
    codec::write_value(writer, link.definition);
    write_sealed_secrets(writer, link.secrets);
    if (further != 0) writer.bin(link.credentials);
    if (further == 2) writer.boolean(true);
}

bool read_sealed_secret(MsgpackReader& reader, SealedSecret& out) {
    if (reader.array() != kSealedSecretElements) return false;
    if (!reader.nil()) {
        const auto key = reader.bin();
        if (!key || key->size() != sizeof(CurveKey)) return false;
        std::memcpy(out.mesh_key.emplace().data(), key->data(), key->size());
    }
    const auto bytes = reader.bin();
    if (!bytes || bytes->size() > SealedSecret::kMaxBytes) return false;
    out.bytes.assign(bytes->begin(), bytes->end());
    return true;
}

template <class Element, class Read>
bool read_link_list(MsgpackReader& reader, std::size_t most, std::vector<Element>& out, Read read) {
    std::uint32_t count = 0;
    if (!reader.read_array(count) || count > most) return false;
    out.resize(count);
    return std::ranges::all_of(out, [&](Element& each) { return read(reader, each); });
}

bool read_further_elements(MsgpackReader& reader, std::uint32_t elements, StoredLink& out) {
    const auto bytes = reader.bin();
    if (!bytes) return reader.skip(elements);
    out.credentials.assign(bytes->begin(), bytes->end());
    const std::optional<bool> awaits_resume = elements > 1 ? reader.boolean() : std::nullopt;
    out.awaits_resume = awaits_resume.value_or(false);
    return reader.skip(elements - (awaits_resume ? 2 : 1));
}

bool read_stored_link(MsgpackReader& reader, StoredLink& out) {
    std::uint32_t size = 0;
    return reader.read_array(size) && size >= kStoredLinkElements && codec::read_value(reader, out.definition) &&
           check_link(out.definition).ok() &&
           read_link_list(reader, StoredLink::kMaxSecrets, out.secrets, read_sealed_secret) &&
           (size == kStoredLinkElements || read_further_elements(reader, size - kStoredLinkElements, out));
}

bool read_dropped_filter(MsgpackReader& reader, DroppedFilter& out) {
    return reader.array() == kDroppedFilterElements && codec::read_value(reader, out.session) &&
           codec::read_value(reader, out.filter) && mqtt::is_topic_filter(out.filter);
}

}  // namespace

LinkDefinition shown_link(LinkDefinition link) {
    link.memory.push_starts = link.memory.pull_starts = std::nullopt;
    link.memory.deleted.clear();
    link.memory.resumes = 0;
    return link;
}

std::uint32_t session_mark(const LinkDefinition& link) {
    return crc32c(as_bytes(link.remote.client_id.empty() ? link.name : " " + link.remote.client_id));
}

const StoredLink* LinkRegister::find(std::string_view name) const {
    const auto found = std::ranges::find(links, name, stored_name);
    return found == links.end() ? nullptr : &*found;
}

std::vector<std::string> LinkRegister::dropped_filters_of(const LinkDefinition& link) const {
    std::vector<std::string> filters;
    for (const DroppedFilter& each : dropped) {
        if (each.session == session_mark(link)) filters.push_back(each.filter);
    }
    return filters;
}

void LinkRegister::set(StoredLink link) {
    erase(stored_name(link));
    const LinkDefinition& definition = link.definition;
    std::erase_if(dropped, [&](const DroppedFilter& each) {
        return remote_kind_of(definition) == RemoteKind::mqtt && each.session == session_mark(definition) &&
               std::ranges::count(definition.pull, each.filter) != 0;
    });
    const auto place = std::ranges::lower_bound(links, stored_name(link), {}, stored_name);
    links.insert(place, std::move(link));
}

void LinkRegister::erase(std::string_view name) {
    if (const StoredLink* old = find(name); old != nullptr && remote_kind_of(old->definition) == RemoteKind::mqtt) {
        for (const std::string& filter : old->definition.pull)
            dropped.push_back({session_mark(old->definition), filter});
    }
    std::erase_if(links, [name](const StoredLink& each) { return stored_name(each) == name; });
}

bool LinkRegister::make_fit() {
    LinkRegister bare = *this;
    for (StoredLink& each : bare.links) each.definition.memory = {};
    const std::size_t most =
        kMaxBytes + std::min(encode_link_register(*this).size() - encode_link_register(bare).size(), kFreeMemoryBytes);
    const auto deleted_count = [](const StoredLink& each) {
        return std::ranges::count_if(each.definition.memory.deleted,
                                     [](const DeletedSource& one) { return !one.topic.empty(); });
    };
    while (!links.empty() && encode_link_register(*this).size() > most) {
        if (!fold_deleted(std::ranges::max_element(links, {}, deleted_count)->definition.memory.deleted)) break;
    }
    while (dropped.size() > kMaxDroppedFilters || encode_link_register(*this).size() > most) {
        if (dropped.empty()) return false;
        dropped.erase(dropped.begin());
    }
    return true;
}

void LinkRegister::count_change(std::uint64_t change_id) {
    ++revision;
    if (changes.size() == kMaxChanges) changes.erase(changes.begin());
    changes.push_back(change_id);
}

Buffer encode_link_secrets(const StoredLink& link) {
    Buffer bytes;
    if (link.secrets.empty()) return bytes;
    MsgpackWriter writer(bytes);
    write_sealed_secrets(writer, link.secrets);
    writer.bin(link.credentials);
    return bytes;
}

bool decode_link_secrets(ByteView bytes, StoredLink& link) {
    MsgpackReader reader(bytes);
    return bytes.empty() || (read_link_list(reader, StoredLink::kMaxSecrets, link.secrets, read_sealed_secret) &&
                             codec::read_value(reader, link.credentials) && reader.at_end());
}

Buffer encode_link_register(const LinkRegister& value) {
    Buffer bytes;
    MsgpackWriter writer(bytes);
    const std::uint32_t further = !value.inherited.empty() ? 2 : value.dropped.empty() ? 0 : 1;
    writer.array(kLinkRegisterElements + further);
    writer.uint(kLinkRegisterFormat);
    writer.uint(value.revision);
    writer.array(static_cast<std::uint32_t>(value.changes.size()));
    for (const std::uint64_t id : value.changes) writer.uint(id);
    writer.array(static_cast<std::uint32_t>(value.links.size()));
    for (const StoredLink& link : value.links) write_stored_link(writer, link);
    if (further != 0) writer.array(static_cast<std::uint32_t>(value.dropped.size()));
    for (const DroppedFilter& each : value.dropped) {
        writer.array(kDroppedFilterElements);
        writer.uint(each.session);
        writer.str(each.filter);
    }
    if (further == 2) codec::write_value(writer, value.inherited);
    return bytes;
}

std::optional<LinkRegister> decode_link_register(ByteView bytes) {
    LinkRegister value;
    if (bytes.empty()) return value;
    MsgpackReader reader(bytes);
    std::uint32_t size = 0;
    const auto read_id = [](MsgpackReader& from, std::uint64_t& id) { return from.read_uint(id); };
    const bool is_valid =
        reader.read_array(size) && size >= kLinkRegisterElements && reader.uint() == kLinkRegisterFormat &&
        reader.read_uint(value.revision) && read_link_list(reader, LinkRegister::kMaxChanges, value.changes, read_id) &&
        read_link_list(reader, limits::kMaxLinks, value.links, read_stored_link) &&
        (size == kLinkRegisterElements ||
         (read_link_list(reader, LinkRegister::kMaxDroppedFilters, value.dropped, read_dropped_filter) &&
          (size == kLinkRegisterElements + 1 ||
           (codec::read_value(reader, value.inherited) && reader.skip(size - kLinkRegisterElements - 2))))) &&
        std::ranges::adjacent_find(value.links, std::greater_equal<>(), stored_name) == value.links.end();
    if (!is_valid) return std::nullopt;
    return value;
}

}  // namespace sedge::node
