#include "node/core/log/topic/topic_placement.h"

#include <algorithm>
#include <set>
#include <string_view>
#include <utility>

#include "schema/limits.h"
#include "schema/msgpack.h"

namespace sedge::node {
namespace {

constexpr std::uint32_t kPlacementFields = 5, kSettledFields = 3, kMovingFields = 8;

// Numbers the distinct values in the order of their first use.
template <class Value>
class Numbering {
  public:
    std::uint32_t number_of(const Value& value) {
        const auto [at, is_new] = numbers_.try_emplace(value, size());
        if (is_new) values_.push_back(&at->first);
        return at->second;
    }
    std::uint32_t size() const { return static_cast<std::uint32_t>(values_.size()); }
    const std::vector<const Value*>& values() const { return values_; }

  private:
    std::map<Value, std::uint32_t> numbers_;
    std::vector<const Value*> values_;
};

void write_node_list(MsgpackWriter& writer, const std::vector<std::string>& list, Numbering<std::string>& names) {
    writer.array(static_cast<std::uint32_t>(list.size()));
    for (const std::string& name : list) writer.uint(names.number_of(name));
}

void write_exception(MsgpackWriter& writer, const PartitionPlacement& exception, Numbering<std::string>& names) {
    writer.array(exception.target.empty() ? kSettledFields : kMovingFields);
    write_node_list(writer, exception.holders, names);
    writer.uint(exception.version);
    writer.boolean(exception.has_register);
    if (exception.target.empty()) return;
    write_node_list(writer, exception.target, names);
    writer.uint(exception.before);
    writer.uint(exception.rate);
    writer.uint(exception.abandoned_at);
    writer.boolean(exception.is_first_move);
}

bool read_up_to(MsgpackReader& reader, std::uint64_t most, std::uint32_t& out) {
    const auto value = reader.uint();
    if (!value || *value > most) return false;
    out = static_cast<std::uint32_t>(*value);
    return true;
}

bool read_flag(MsgpackReader& reader, bool& out) {
    const auto value = reader.boolean();
    out = value.value_or(false);
    return value.has_value();
}

bool read_name_table(MsgpackReader& reader, std::vector<std::string_view>& names) {
    const auto size = reader.array();
    for (std::uint32_t i = 0; i < size.value_or(0); ++i) {
        const auto name = reader.str();
        if (!name || name->empty() || name->size() > limits::kMaxNodeNameBytes) return false;
        names.push_back(*name);
    }
    return size.has_value();
}

bool read_node_list(MsgpackReader& reader, const std::vector<std::string_view>& names, std::vector<std::string>& list) {
    const auto size = reader.array();
    if (!size || *size == 0 || *size > kMaxHolders) return false;
    for (std::uint32_t i = 0; i < *size; ++i) {
        const auto number = reader.uint();
        if (!number || *number >= names.size()) return false;
        const std::string_view name = names[static_cast<std::size_t>(*number)];
        if (std::ranges::count(list, name) > 0) return false;
        list.emplace_back(name);
    }
    return true;
}

bool read_exception(MsgpackReader& reader, const std::vector<std::string_view>& names, PartitionPlacement& out) {
    const std::uint32_t fields = reader.array().value_or(0);
    if (fields != kSettledFields && fields != kMovingFields) return false;
    if (!read_node_list(reader, names, out.holders) || !read_up_to(reader, UINT32_MAX, out.version)) return false;
    if (!read_flag(reader, out.has_register)) return false;
    if (fields == kSettledFields) return out.has_register || out.holders.size() == 1;
    if (!read_node_list(reader, names, out.target) || !read_up_to(reader, out.holders.size(), out.before)) return false;
    const auto rate = reader.uint();
    if (!rate || !read_up_to(reader, out.version, out.abandoned_at) || !read_flag(reader, out.is_first_move))
        return false;
    out.rate = *rate;
    const auto is_holder = [&out](const std::string& name) { return std::ranges::count(out.holders, name) > 0; };
    return out.has_register && out.before > 0 && std::ranges::all_of(out.target, is_holder);
}

bool read_uses(MsgpackReader& reader, const std::vector<PartitionPlacement>& distinct, std::int64_t partitions,
               TopicPlacement& placement) {
    const auto size = reader.array();
    std::int64_t next = 0;
    for (std::uint32_t i = 0; i < size.value_or(0); ++i) {
        const auto use = reader.sint();
        if (!use || *use < -partitions || std::cmp_greater_equal(*use, distinct.size()) || next >= partitions)
            return false;
        if (*use < 0)
            next -= *use;
        else
            placement.exceptions.emplace(static_cast<std::uint32_t>(next++), distinct[static_cast<std::size_t>(*use)]);
    }
    return size.has_value();
}

}  // namespace

// [version, ring_replicas, names, distinct exceptions, uses]. A use is the number of the next partition's exception, or
// minus the count of partitions that have none.
void write_placement(MsgpackWriter& writer, const TopicPlacement& placement) {
    Numbering<PartitionPlacement> distinct;
    std::vector<std::int64_t> uses;
    std::uint32_t next = 0;
    for (const auto& [partition, exception] : placement.exceptions) {
        if (partition > next) uses.push_back(-std::int64_t{partition - next});
        uses.push_back(distinct.number_of(exception));
        next = partition + 1;
    }
    Numbering<std::string> names;
    for (const PartitionPlacement* each : distinct.values()) {
        for (const std::string& name : each->holders) names.number_of(name);
    }
    writer.array(kPlacementFields);
    writer.uint(placement.version);
    writer.uint(placement.ring_replicas);
    writer.array(names.size());
    for (const std::string* name : names.values()) writer.str(*name);
    writer.array(distinct.size());
    for (const PartitionPlacement* each : distinct.values()) write_exception(writer, *each, names);
    writer.array(static_cast<std::uint32_t>(uses.size()));
    for (const std::int64_t use : uses) writer.sint(use);
}

bool read_placement(MsgpackReader& reader, std::uint32_t partitions, TopicPlacement& placement) {
    if (reader.array() != kPlacementFields) return false;
    placement.version = reader.uint().value_or(0);
    if (placement.version == 0 || !read_up_to(reader, limits::kMaxReplicas, placement.ring_replicas)) return false;
    std::vector<std::string_view> names;
    const auto size = read_name_table(reader, names) ? reader.array() : std::nullopt;
    if (!size || *size > partitions) return false;
    std::vector<PartitionPlacement> distinct;
    for (std::uint32_t i = 0; i < *size; ++i)
        if (!read_exception(reader, names, distinct.emplace_back())) return false;
    return read_uses(reader, distinct, partitions, placement);
}

// Each distinct move can leave one more distinct exception, and a use can grow from one byte to three.
std::size_t placement_growth_bytes(const TopicPlacement& placement) {
    constexpr std::size_t kSettledBytes = 8, kUseGrowthBytes = 2;
    std::set<PartitionPlacement> moves;
    std::size_t bytes = 0;
    for (const auto& [partition, exception] : placement.exceptions) {
        bytes += kUseGrowthBytes;
        if (!exception.target.empty() && moves.insert(exception).second)
            bytes += kSettledBytes + exception.holders.size();
    }
    return bytes;
}

}  // namespace sedge::node
