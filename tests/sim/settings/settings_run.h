// One seed of three sites whose links copy a compacted topic both ways or in a ring. All write the same few keys, with
// wrong clocks and through outages. In the calm they must agree and fall quiet, and then a new write must win.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>

#include "tests/sim/mesh/mesh_run.h"

namespace sedge::sim {

enum class SettingsBug : std::uint8_t {
    none,
    never_settle,   // no leader repeats a winner
    skip_batch,     // a link overlooks a batch
    forget_origin,  // a link does not see where a record has been
};

struct SettingsBugName {
    SettingsBug bug;
    std::string_view name;
};
std::span<const SettingsBugName> settings_bugs();

MeshResult run_settings(std::uint64_t seed, SettingsBug bug, bool is_verbose);
std::span<const std::string_view> settings_marks();

}  // namespace sedge::sim
