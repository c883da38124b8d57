#include "schema/mqtt/layout_record.h"

#include <algorithm>
#include <utility>

#include "schema/limits.h"
#include "schema/mqtt/mqtt_rule.h"
#include "schema/mqtt/session_archive.h"

namespace sedge::mqtt {
namespace {

constexpr std::size_t kMaxSpentKeys = 4'096;

void layout_fields(auto& archive, auto& format, auto& layout) {
    archive.number(format, kSessionFormat);
    archive.number(layout.version, UINT64_MAX / 2);
    archive.number(layout.incarnation);
    archive.text(layout.mover);
    archive.number(layout.cancels, UINT32_MAX / 2);
    rules_fields(archive, layout.rules);
    archive.map(layout.writers, [&](auto& rules) { rules_fields(archive, rules); });
    archive.list(layout.widths, [&](auto& each) {
        archive.text(each.topic);
        archive.number(each.id_tag);
        archive.number(each.partitions, limits::kMaxPartitionsPerTopic);
    });
    archive.number(layout.has_moved_records);
}

}  // namespace

std::vector<MqttRule> Layout::rules_of(std::string_view writer) const {
    std::vector<MqttRule> all = rules;
    const std::vector<MqttRule>& of_file = writers.find(writer)->second;
    all.insert(all.end(), of_file.begin(), of_file.end());
    return all;
}

Buffer encode_layout(const Layout& layout) {
    Buffer value;
    SessionOut out(value);
    layout_fields(out, kSessionFormat, layout);
    return value;
}

std::optional<Layout> decode_layout(ByteView value) {
    SessionIn in(value);
    Layout layout;
    std::uint64_t format = 0;
    layout_fields(in, format, layout);
    const auto are_valid = [](const std::vector<MqttRule>& rules) {
        return std::ranges::all_of(rules, [](const MqttRule& rule) { return check_rule(rule).ok(); });
    };
    const bool is_usable =
        in.ok() && are_valid(layout.rules) &&
        std::ranges::all_of(layout.writers, [&](const auto& each) { return are_valid(each.second); }) &&
        std::ranges::count(layout.widths, 0U, &TopicWidth::partitions) == 0;
    return is_usable ? std::optional(std::move(layout)) : std::nullopt;
}

bool LayoutLog::apply(const SessionKey& key, std::optional<ByteView> value) {
    std::string text = encode_session_key(key);
    if (!value) {
        std::erase(spent_, text);
        return true;
    }
    if (key.id != kLayoutId) {
        if (key.ballot != void_ballot_) return true;
        spend(std::move(text));
        return false;
    }
    std::optional<Layout> layout = decode_layout(*value);
    if (!layout || layout->version <= layout_.version) {
        void_ballot_ = key.ballot;
        spend(std::move(text));
        return false;
    }
    if (!key_.empty()) spend(std::move(key_));
    key_ = std::move(text);
    layout_ = std::move(*layout);
    return true;
}

void LayoutLog::spend(std::string key) {
    if (spent_.size() < kMaxSpentKeys) spent_.push_back(std::move(key));
}

}  // namespace sedge::mqtt
