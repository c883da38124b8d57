#include "client/cli/backup/manifest.h"

#include <algorithm>
#include <array>
#include <limits>
#include <set>

#include "schema/batch/crc32c.h"
#include "schema/codec/access_codec.h"
#include "schema/codec/field_writer.h"
#include "schema/util/little_endian.h"
#include "schema/util/quantity.h"
#include "schema/z85.h"

namespace sedge::cli::backup {
namespace {

constexpr std::string_view kManifestMagic = "sedge-backup ";
constexpr std::array<std::string_view, 3> kCopyStateNames{"current", "deleted", "replaced"};
constexpr std::uint64_t kMaxRecordFileBytes = UINT32_MAX;
constexpr std::size_t kMaxCopyConfigKeys = 64;

// --- Writing ---

void begin_list(FieldWriter& fields, std::string_view name, const auto& items) {
    fields.writer.str(name);
    fields.writer.array(static_cast<std::uint32_t>(items.size()));
}

void write_numbers(MsgpackWriter& writer, std::initializer_list<std::uint64_t> numbers) {
    writer.array(static_cast<std::uint32_t>(numbers.size()));
    for (const std::uint64_t number : numbers) writer.uint(number);
}

bool has_format_2_fields(const PartitionCopy& partition) {
    const auto has_free_name = [](const auto& group) { return !check_group_name(group.first).ok(); };
    return partition.has_version_2_batches || partition.tombstone_horizon != Offset{} ||
           !partition.group_metadata.empty() || std::ranges::any_of(partition.groups, has_free_name);
}

std::uint64_t format_of(const Manifest& manifest) {
    const auto has_new_fields = [](const TopicCopy& copy) {
        return std::ranges::any_of(copy.partitions, has_format_2_fields);
    };
    const auto has_new_permission = [](const UserInfo& user) {
        return std::ranges::count(user.permissions, ResourceKind::transaction, &Permission::resource) != 0;
    };
    const bool is_new =
        std::ranges::any_of(manifest.copies, has_new_fields) || std::ranges::any_of(manifest.users, has_new_permission);
    return is_new ? 2 : 1;
}

void write_format_2_fields(FieldWriter& fields, const PartitionCopy& partition) {
    fields.field("batch_version", partition.has_version_2_batches ? 2U : 1U);
    fields.field("holes", partition.holes);
    fields.field("tombstone_horizon", partition.tombstone_horizon.value);
    fields.writer.str("group_metadata");
    fields.writer.map(static_cast<std::uint32_t>(partition.group_metadata.size()));
    for (const auto& [group, metadata] : partition.group_metadata) fields.field(group, metadata);
}

void write_partition_copy(FieldWriter& fields, const PartitionCopy& partition) {
    fields.writer.map(has_format_2_fields(partition) ? 11 : 7);
    if (has_format_2_fields(partition)) write_format_2_fields(fields, partition);
    fields.field("start", partition.start.value);
    fields.field("end", partition.end.value);
    fields.field("last_epoch", partition.last_epoch.value);
    fields.field("last_crc", partition.last_crc);
    begin_list(fields, "files", partition.files);
    for (const RecordFile& file : partition.files) write_numbers(fields.writer, {file.bytes, file.crc, file.end.value});
    begin_list(fields, "gaps", partition.gaps);
    for (const Gap& gap : partition.gaps) write_numbers(fields.writer, {gap.from.value, gap.to.value});
    fields.writer.str("groups");
    fields.writer.map(static_cast<std::uint32_t>(partition.groups.size()));
    for (const auto& [group, offset] : partition.groups) fields.field(group, offset.value);
}

void write_topic_copy(FieldWriter& fields, const TopicCopy& copy) {
    fields.writer.map(7);
    fields.field("name", copy.name);
    fields.writer.str("id");
    fields.writer.bin(std::as_bytes(std::span(copy.id.bytes)));
    fields.field("replicas", copy.replicas);
    fields.pairs("config", copy.config);
    fields.field("state", to_string(copy.state));
    fields.field("finished_ms", copy.finished_ms);
    begin_list(fields, "partitions", copy.partitions);
    for (const PartitionCopy& partition : copy.partitions) write_partition_copy(fields, partition);
}

// --- Reading ---

template <class Read>
bool read_each_field(MsgpackReader& reader, const Read& read) {
    std::uint32_t size = 0;
    if (!reader.read_map(size)) return false;
    for (std::uint32_t i = 0; i < size; ++i) {
        std::string_view name;
        if (!reader.read_str(name) || !read(name)) return false;
    }
    return true;
}

template <class Item>
bool read_list(MsgpackReader& reader, std::vector<Item>& out, bool (*read)(MsgpackReader&, Item&),
               std::size_t most = SIZE_MAX) {
    std::uint32_t size = 0;
    if (!out.empty() || !reader.read_array(size) || size > most) return false;
    for (std::uint32_t i = 0; i < size; ++i) {
        if (!read(reader, out.emplace_back())) return false;
    }
    return true;
}

template <class Unsigned>
bool read_number(MsgpackReader& reader, Unsigned& out) {
    std::uint64_t number = 0;
    if (!reader.read_uint(number) || number > std::numeric_limits<Unsigned>::max()) return false;
    out = static_cast<Unsigned>(number);
    return true;
}

bool read_string(MsgpackReader& reader, std::string& out) {
    const auto text = reader.str();
    out = text.value_or("");
    return text.has_value();
}

bool read_record_file(MsgpackReader& reader, RecordFile& file) {
    return reader.array() == 3U && read_number(reader, file.bytes) && read_number(reader, file.crc) &&
           read_number(reader, file.end.value) && file.bytes > 0 && file.bytes <= kMaxRecordFileBytes;
}

bool read_gap(MsgpackReader& reader, Gap& gap) {
    return reader.array() == 2U && read_number(reader, gap.from.value) && read_number(reader, gap.to.value);
}

bool has_ordered_ranges(const PartitionCopy& partition) {
    Offset files_end = partition.start;
    for (const RecordFile& file : partition.files) {
        if (file.end <= std::exchange(files_end, file.end)) return false;
    }
    Offset gaps_end = partition.start;
    for (const Gap& gap : partition.gaps) {
        if (gap.from <= std::exchange(gaps_end, gap.to) || gap.to <= gap.from) return false;
    }
    return std::max(files_end, gaps_end) == partition.end && partition.end <= kMaxOffset;
}

std::uint64_t offsets_in_batches(const PartitionCopy& partition) {
    std::uint64_t count = partition.end - partition.start;
    for (const Gap& gap : partition.gaps) count -= gap.to - gap.from;
    return count;
}

bool read_partition_copy(MsgpackReader& reader, PartitionCopy& partition) {
    const auto read_group = [&](std::string_view group) {
        return check_free_name(group, "a group").ok() &&
               read_number(reader, partition.groups[std::string(group)].value);
    };
    const auto read_metadata = [&](std::string_view group) {
        std::string& metadata = partition.group_metadata[std::string(group)];
        return read_string(reader, metadata) && !metadata.empty() && metadata.size() <= limits::kMaxCommitMetadataBytes;
    };
    std::uint32_t batch_version = 1;
    const bool is_read = read_each_field(reader, [&](std::string_view name) {
        if (name == "start") return read_number(reader, partition.start.value);
        if (name == "end") return read_number(reader, partition.end.value);
        if (name == "last_epoch") return read_number(reader, partition.last_epoch.value);
        if (name == "last_crc") return read_number(reader, partition.last_crc);
        if (name == "batch_version") return read_number(reader, batch_version);
        if (name == "holes") return read_number(reader, partition.holes);
        if (name == "tombstone_horizon") return read_number(reader, partition.tombstone_horizon.value);
        if (name == "group_metadata") return read_each_field(reader, read_metadata);
        if (name == "files") return read_list(reader, partition.files, read_record_file);
        if (name == "gaps") return read_list(reader, partition.gaps, read_gap);
        return name == "groups" ? read_each_field(reader, read_group) : reader.skip();
    });
    partition.has_version_2_batches = batch_version > 1;
    const auto is_ahead = [&](const auto& group) { return group.second > partition.end; };
    return is_read && has_ordered_ranges(partition) && std::ranges::none_of(partition.groups, is_ahead) &&
           partition.holes <= offsets_in_batches(partition) && (partition.holes == 0 || batch_version > 1);
}

bool read_topic_id(MsgpackReader& reader, TopicId& id) {
    const auto bytes = reader.bin();
    if (!bytes || bytes->size() != id.bytes.size()) return false;
    std::memcpy(id.bytes.data(), bytes->data(), id.bytes.size());
    return true;
}

bool read_copy_state(MsgpackReader& reader, CopyState& state) {
    const auto* const found = std::ranges::find(kCopyStateNames, reader.str().value_or(""));
    state = static_cast<CopyState>(found - kCopyStateNames.begin());
    return found != kCopyStateNames.end();
}

bool read_topic_copy(MsgpackReader& reader, TopicCopy& copy) {
    const auto read_setting = [&](std::string_view key) {
        return copy.config.size() < kMaxCopyConfigKeys && read_string(reader, copy.config.emplace_back(key, "").second);
    };
    const bool is_read = read_each_field(reader, [&](std::string_view name) {
        if (name == "name") return read_string(reader, copy.name);
        if (name == "id") return read_topic_id(reader, copy.id);
        if (name == "replicas") return read_number(reader, copy.replicas);
        if (name == "config") return read_each_field(reader, read_setting);
        if (name == "state") return read_copy_state(reader, copy.state);
        if (name == "finished_ms") return read_number(reader, copy.finished_ms);
        if (name != "partitions") return reader.skip();
        return read_list(reader, copy.partitions, read_partition_copy, limits::kMaxPartitionsPerTopic);
    });
    return is_read && check_topic_name(copy.name).ok() && copy.name != kGroupsTopic && !copy.partitions.empty() &&
           copy.replicas >= 1 && copy.replicas <= limits::kMaxReplicas;
}

bool read_backed_up_user(MsgpackReader& reader, UserInfo& user) {
    const auto is_valid = [](const Permission& permission) { return check_pattern(permission.pattern).ok(); };
    return read_user_info(reader, user) && check_user_name(user.name).ok() && check_password(user.password).ok() &&
           (user.public_key.empty() || key_from_z85(user.public_key)) &&
           std::ranges::all_of(user.permissions, is_valid);
}

bool read_revocation(MsgpackReader& reader, Revocation& revocation) {
    return reader.array() == 2U && read_string(reader, revocation.user) && check_user_name(revocation.user).ok() &&
           read_number(reader, revocation.until_ms);
}

bool read_manifest_body(ByteView body, Manifest& manifest) {
    MsgpackReader reader(body);
    const bool is_read = read_each_field(reader, [&](std::string_view name) {
        if (name == "mesh_id") return read_string(reader, manifest.mesh_id);
        if (name == "copies") return read_list(reader, manifest.copies, read_topic_copy);
        if (name == "users") return read_list(reader, manifest.users, read_backed_up_user, limits::kMaxUsers);
        if (name == "revocations") return read_list(reader, manifest.revocations, read_revocation);
        return reader.skip();
    });
    std::set<std::string_view> names;
    const auto repeats_name = [&](const TopicCopy& copy) {
        return copy.state != CopyState::replaced && !names.insert(copy.name).second;
    };
    return is_read && reader.at_end() && !manifest.mesh_id.empty() &&
           std::ranges::none_of(manifest.copies, repeats_name);
}

Status bad_manifest(std::string why) { return {ErrorCode::damaged, std::move(why)}; }

}  // namespace

std::uint64_t PartitionCopy::records() const { return offsets_in_batches(*this) - holes; }

std::uint64_t PartitionCopy::bytes() const {
    std::uint64_t sum = 0;
    for (const RecordFile& file : files) sum += file.bytes;
    return sum;
}

const Gap* PartitionCopy::gap_at(Offset offset) const {
    const auto found = std::ranges::upper_bound(gaps, offset, {}, &Gap::to);
    return found != gaps.end() && found->from <= offset ? &*found : nullptr;
}

void PartitionCopy::skip_to(Offset to) {
    assert(to > end);
    if (files.empty()) {
        start = to;
    } else if (!gaps.empty() && gaps.back().to == end) {
        gaps.back().to = to;
    } else {
        gaps.push_back({end, to});
    }
    end = to;
}

std::uint64_t TopicCopy::records() const {
    std::uint64_t sum = 0;
    for (const PartitionCopy& partition : partitions) sum += partition.records();
    return sum;
}

std::uint64_t TopicCopy::bytes() const {
    std::uint64_t sum = 0;
    for (const PartitionCopy& partition : partitions) sum += partition.bytes();
    return sum;
}

std::string_view to_string(CopyState state) { return kCopyStateNames.at(static_cast<std::size_t>(state)); }

Buffer encode_manifest(const Manifest& manifest) {
    const std::string first_line = std::string(kManifestMagic) + std::to_string(format_of(manifest)) + "\n";
    Buffer out(as_bytes(first_line).begin(), as_bytes(first_line).end());
    FieldWriter fields{MsgpackWriter(out)};
    fields.writer.map(manifest.revocations.empty() ? 3 : 4);
    fields.field("mesh_id", manifest.mesh_id);
    begin_list(fields, "copies", manifest.copies);
    for (const TopicCopy& copy : manifest.copies) write_topic_copy(fields, copy);
    begin_list(fields, "users", manifest.users);
    for (const UserInfo& user : manifest.users) write_user_info(fields.writer, user);
    if (!manifest.revocations.empty()) begin_list(fields, "revocations", manifest.revocations);
    for (const Revocation& each : manifest.revocations) {
        fields.writer.array(2);
        fields.writer.str(each.user);
        fields.writer.uint(each.until_ms);
    }
    const std::uint32_t crc = crc32c(out);
    out.resize(out.size() + sizeof crc);
    store_le(out, out.size() - sizeof crc, crc);
    return out;
}

Result<Manifest> decode_manifest(ByteView bytes) {
    constexpr std::size_t kCrcBytes = sizeof(std::uint32_t);
    const std::string_view text = as_text(bytes);
    if (!text.starts_with(kManifestMagic.substr(0, text.size()))) return bad_manifest("is not that of a Sedge backup");
    const std::size_t line_end = text.find('\n');
    if (line_end == std::string_view::npos || text.size() <= line_end + kCrcBytes) return bad_manifest("is truncated");
    const auto version = parse_whole_number(text.substr(kManifestMagic.size(), line_end - kManifestMagic.size()));
    if (version > kFormatVersion) {
        return bad_manifest("has format " + std::to_string(*version) + ", and this sedge knows formats up to " +
                            std::to_string(kFormatVersion) + "; use a newer sedge");
    }
    const ByteView covered = bytes.first(bytes.size() - kCrcBytes);
    if (crc32c(covered) != load_le<std::uint32_t>(bytes, covered.size()))
        return bad_manifest("is truncated or damaged: it does not match its checksum");
    Manifest manifest;
    if (version.value_or(0) == 0 || !read_manifest_body(covered.subspan(line_end + 1), manifest))
        return bad_manifest("is malformed");
    return manifest;
}

}  // namespace sedge::cli::backup
