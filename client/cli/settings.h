// The keys and values that define one thing, as a file or a command line gives them.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "schema/status.h"

namespace sedge::cli {

struct Setting {
    // How a file writes it. A number and a truth value are literals.
    enum class Form : std::uint8_t { text, literal, list };

    std::string key;
    std::vector<std::string> values{};
    Form form = Form::text;
    std::uint32_t line = 0;  // 0: it is not from a file

    // Requires another form than a list.
    const std::string& value() const { return values.front(); }
};
using Settings = std::vector<Setting>;

inline const Setting* find_setting(const Settings& settings, std::string_view key) {
    const auto found = std::ranges::find(settings, key, &Setting::key);
    return found == settings.end() ? nullptr : &*found;
}

// Each of `newer` takes the place of the setting with its key.
inline Settings overlaid(Settings settings, const Settings& newer) {
    std::erase_if(settings, [&newer](const Setting& each) { return find_setting(newer, each.key) != nullptr; });
    settings.append_range(newer);
    return settings;
}

// These three leave out an empty value and a 0.
inline void add_text(Settings& settings, std::string key, std::string value) {
    if (!value.empty()) settings.push_back({std::move(key), {std::move(value)}});
}
inline void add_number(Settings& settings, std::string key, std::uint64_t value) {
    if (value != 0) settings.push_back({std::move(key), {std::to_string(value)}, Setting::Form::literal});
}
inline void add_texts(Settings& settings, std::string key, std::vector<std::string> values) {
    if (!values.empty()) settings.push_back({std::move(key), std::move(values), Setting::Form::list});
}

inline Status mistake(std::string message) { return {ErrorCode::invalid_config, std::move(message)}; }

}  // namespace sedge::cli
