#include "schema/codec/access_codec.h"

#include "schema/codec/field_writer.h"
#include "schema/limits.h"

namespace sedge {
namespace {

// More than there are mechanisms, so that check_password() can name the mistake of a repeated one.
constexpr std::uint32_t kMaxVerifiersRead = 8;

// Calls read(name) for each field that is not nil.
template <class Read>
bool for_each_field(MsgpackReader& reader, const Read& read) {
    std::uint32_t size = 0;
    if (!reader.read_map(size)) return false;
    for (std::uint32_t i = 0; i < size; ++i) {
        std::string_view name;
        if (!reader.read_str(name) || (!reader.nil() && !read(name))) return false;
    }
    return true;
}

template <class Item>
bool read_items(MsgpackReader& reader, std::size_t max_items, std::vector<Item>& out,
                bool (*read)(MsgpackReader&, Item&)) {
    std::uint32_t size = 0;
    out.clear();
    if (!reader.read_array(size) || size > max_items) return false;
    for (std::uint32_t i = 0; i < size; ++i) {
        if (!read(reader, out.emplace_back())) return false;
    }
    return true;
}

bool read_owned_text(MsgpackReader& reader, std::string& out) {
    std::string_view text;
    if (!reader.read_str(text)) return false;
    out = text;
    return true;
}

bool read_owned_bytes(MsgpackReader& reader, Buffer& out) {
    ByteView bytes;
    if (!reader.read_blob(bytes)) return false;
    out.assign(bytes.begin(), bytes.end());
    return true;
}

template <class Enum>
bool read_enumerator(MsgpackReader& reader, std::optional<Enum> (*parse)(std::string_view), std::optional<Enum>& out) {
    std::string_view name;
    out = reader.read_str(name) ? parse(name) : std::nullopt;
    return out.has_value();
}

bool read_verifier(MsgpackReader& reader, ScramVerifier& out) {
    std::optional<ScramMechanism> mechanism;
    std::uint64_t iterations = 0;
    const bool is_map = for_each_field(reader, [&](std::string_view name) {
        if (name == "mechanism") return read_enumerator(reader, scram_mechanism_from, mechanism);
        if (name == "iterations") return reader.read_whole(iterations);
        if (name == "salt") return read_owned_bytes(reader, out.salt);
        if (name == "stored_key") return read_owned_bytes(reader, out.stored_key);
        if (name == "server_key") return read_owned_bytes(reader, out.server_key);
        return reader.skip();
    });
    if (!is_map || !mechanism || iterations > UINT32_MAX) return false;
    out.mechanism = *mechanism;
    out.iterations = static_cast<std::uint32_t>(iterations);
    return true;
}

bool read_permission(MsgpackReader& reader, Permission& out) {
    std::optional<Operation> operation;
    std::optional<ResourceKind> resource;
    const bool is_map = for_each_field(reader, [&](std::string_view name) {
        if (name == "operation") return read_enumerator(reader, operation_from, operation);
        if (name == "resource") return read_enumerator(reader, resource_kind_from, resource);
        if (name == "pattern") return read_owned_text(reader, out.pattern);
        return reader.skip();
    });
    if (!is_map || !operation || !resource) return false;
    out.operation = *operation;
    out.resource = *resource;
    return true;
}

}  // namespace

void write_quota(MsgpackWriter& writer, const QuotaChange& quota) {
    FieldWriter fields{writer};
    writer.map((quota.connections ? 1U : 0U) + (quota.bytes_in ? 1U : 0U) + (quota.bytes_out ? 1U : 0U));
    if (quota.connections) fields.field("connections", *quota.connections);
    if (quota.bytes_in) fields.field("bytes_in", *quota.bytes_in);
    if (quota.bytes_out) fields.field("bytes_out", *quota.bytes_out);
}

void write_quota(MsgpackWriter& writer, const Quota& quota) {
    write_quota(writer, QuotaChange{quota.connections, quota.bytes_in, quota.bytes_out});
}

void write_password(MsgpackWriter& writer, const std::vector<ScramVerifier>& verifiers) {
    FieldWriter fields{writer};
    writer.array(static_cast<std::uint32_t>(verifiers.size()));
    for (const ScramVerifier& verifier : verifiers) {
        writer.map(5);
        fields.field("mechanism", to_string(verifier.mechanism));
        fields.field("iterations", verifier.iterations);
        writer.str("salt");
        writer.bin(verifier.salt);
        writer.str("stored_key");
        writer.bin(verifier.stored_key);
        writer.str("server_key");
        writer.bin(verifier.server_key);
    }
}

void write_user_info(MsgpackWriter& writer, const UserInfo& user) {
    FieldWriter fields{writer};
    writer.map(user.password.empty() ? 5 : 6);
    if (!user.password.empty()) {
        writer.str("password");
        write_password(writer, user.password);
    }
    fields.field("name", user.name);
    writer.str("public_key");
    user.public_key.empty() ? writer.nil() : writer.str(user.public_key);
    fields.flag("has_password", user.has_password);
    writer.str("quota");
    write_quota(writer, user.quota);
    writer.str("permissions");
    writer.array(static_cast<std::uint32_t>(user.permissions.size()));
    for (const Permission& permission : user.permissions) {
        writer.map(3);
        fields.field("operation", to_string(permission.operation));
        fields.field("resource", to_string(permission.resource));
        fields.field("pattern", permission.pattern);
    }
}

bool read_quota(MsgpackReader& reader, QuotaChange& out) {
    out = {};
    return for_each_field(reader, [&](std::string_view name) {
        if (name == "connections") return reader.read_whole(out.connections.emplace());
        if (name == "bytes_in") return reader.read_whole(out.bytes_in.emplace());
        if (name == "bytes_out") return reader.read_whole(out.bytes_out.emplace());
        return reader.skip();
    });
}

bool read_quota(MsgpackReader& reader, Quota& out) {
    QuotaChange given;
    if (!read_quota(reader, given)) return false;
    out = {given.connections.value_or(0), given.bytes_in.value_or(0), given.bytes_out.value_or(0)};
    return true;
}

bool read_password(MsgpackReader& reader, std::vector<ScramVerifier>& out) {
    return read_items(reader, kMaxVerifiersRead, out, read_verifier);
}

bool read_user_info(MsgpackReader& reader, UserInfo& out) {
    // A later release may allow more permissions than this one, so the bound is only against a node that lies.
    constexpr std::size_t kMaxPermissionsRead = 100 * limits::kMaxPermissionsPerUser;
    return for_each_field(reader, [&](std::string_view name) {
        if (name == "name") return read_owned_text(reader, out.name);
        if (name == "public_key") return read_owned_text(reader, out.public_key);
        if (name == "quota") return read_quota(reader, out.quota);
        if (name == "permissions") return read_items(reader, kMaxPermissionsRead, out.permissions, read_permission);
        if (name == "password") return read_password(reader, out.password);
        if (name != "has_password") return reader.skip();
        const auto flag = reader.boolean();
        out.has_password = flag.value_or(false);
        return flag.has_value();
    });
}

}  // namespace sedge
