#include "node/core/membership/retirements.h"

#include <algorithm>
#include <utility>

#include "schema/limits.h"
#include "schema/msgpack.h"

namespace sedge::node {
namespace {

constexpr std::uint32_t kRetirementsFields = 3, kRetirementFields = 4, kRemovedNodeFields = 2;

bool read_retired_name(MsgpackReader& reader, std::string& out) {
    const auto name = reader.str();
    if (!name || name->empty() || name->size() > limits::kMaxNodeNameBytes) return false;
    out = *name;
    return true;
}

bool read_retirement(MsgpackReader& reader, Retirement& out) {
    std::uint64_t stage = 0;
    if (reader.array() != kRetirementFields || !read_retired_name(reader, out.name) || !reader.read_uint(stage) ||
        stage > static_cast<std::uint64_t>(Retirement::Stage::leaving) || !reader.read_uint(out.rate))
        return false;
    out.stage = static_cast<Retirement::Stage>(stage);
    const auto accepts_loss = reader.boolean();
    out.accepts_loss = accepts_loss.value_or(false);
    return accepts_loss.has_value();
}

}  // namespace

const Retirement* Retirements::find(std::string_view name) const {
    const auto found = std::ranges::find_if(retiring, [name](const Retirement& each) { return each.name == name; });
    return found == retiring.end() ? nullptr : &*found;
}

bool Retirements::is_being_removed(std::string_view name) const {
    const Retirement* found = find(name);
    return found != nullptr && found->is_removal();
}

bool Retirements::is_leaving(std::string_view name) const {
    const Retirement* found = find(name);
    return found != nullptr && found->stage == Retirement::Stage::leaving;
}

bool Retirements::is_removed(NodeId id) const {
    return id != NodeId{} && std::ranges::any_of(removed, [id](const RemovedNode& each) { return each.id == id; });
}

bool Retirements::was_name_removed(std::string_view name) const {
    return std::ranges::any_of(removed, [name](const RemovedNode& each) { return each.name == name; });
}

void Retirements::set(Retirement retirement) {
    erase(retirement.name);
    const auto at = std::ranges::lower_bound(retiring, retirement.name, {}, &Retirement::name);
    retiring.insert(at, std::move(retirement));
}

void Retirements::erase(std::string_view name) {
    std::erase_if(retiring, [name](const Retirement& each) { return each.name == name; });
}

void Retirements::finish_removal(const std::string& name, const std::vector<NodeId>& ids) {
    for (const NodeId id : ids.empty() ? std::vector{NodeId{}} : ids) {
        if (is_removed(id)) continue;
        if (removed.size() == kMaxRemoved) removed.erase(removed.begin());
        removed.push_back({id, name});
    }
    erase(name);
}

Buffer encode_retirements(const Retirements& value) {
    Buffer out;
    MsgpackWriter writer(out);
    writer.array(kRetirementsFields);
    writer.uint(value.revision);
    writer.array(static_cast<std::uint32_t>(value.retiring.size()));
    for (const Retirement& each : value.retiring) {
        writer.array(kRetirementFields);
        writer.str(each.name);
        writer.uint(static_cast<std::uint64_t>(each.stage));
        writer.uint(each.rate);
        writer.boolean(each.accepts_loss);
    }
    writer.array(static_cast<std::uint32_t>(value.removed.size()));
    for (const RemovedNode& each : value.removed) {
        writer.array(kRemovedNodeFields);
        writer.uint(each.id.value);
        writer.str(each.name);
    }
    return out;
}

std::optional<Retirements> decode_retirements(ByteView bytes) {
    Retirements value;
    if (bytes.empty()) return value;
    MsgpackReader reader(bytes);
    std::uint32_t count = 0;
    if (reader.array() != kRetirementsFields || !reader.read_uint(value.revision)) return std::nullopt;
    if (!reader.read_array(count) || count > limits::kMaxNodes) return std::nullopt;
    for (std::uint32_t i = 0; i < count; ++i) {
        Retirement each;
        if (!read_retirement(reader, each) || (i > 0 && value.retiring.back().name >= each.name)) return std::nullopt;
        value.retiring.push_back(std::move(each));
    }
    if (!reader.read_array(count) || count > Retirements::kMaxRemoved) return std::nullopt;
    value.removed.resize(count);
    for (RemovedNode& each : value.removed) {
        if (reader.array() != kRemovedNodeFields || !reader.read_uint(each.id.value) ||
            !read_retired_name(reader, each.name))
            return std::nullopt;
    }
    return reader.at_end() ? std::optional(std::move(value)) : std::nullopt;
}

}  // namespace sedge::node
