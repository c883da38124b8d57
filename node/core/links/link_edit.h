// A client's change of a link, as a pure function of the register's value.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "node/core/links/link_keyring.h"

namespace sedge::node {

struct LinkEdit {
    enum class Kind : std::uint8_t { create, replace, alter, erase, note, restore };

    Kind kind = Kind::create;
    std::string name{};
    StoredLink link{};  // of create, replace and restore
    // Of alter:
    std::optional<bool> paused{};
    std::optional<std::uint64_t> rate{};
    std::optional<std::uint32_t> priority{};
    // Of create and replace with `from_end`: the present ends, by pushed topic.
    std::optional<std::map<std::string, std::vector<CopiedRange>>> ends{};
    // Of note:
    std::uint64_t noted_id = 0;
    LinkMemory noted{};
    bool is_check = false;  // see CreateLinkRequest::check_only
};

// Changes `value` only if the response says so.
Result<LinkResponse> apply_link_edit(const LinkEdit& edit, const LinkKeyring& keyring, LinkRegister& value);

Status unknown_link(std::string_view name);

}  // namespace sedge::node
