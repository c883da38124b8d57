// Turns Mosquitto's password file and ACL file into users and permissions. Pure.
//
// The result never grants more than the files do. Sedge has no denials, so a line that a denial restricts is left out.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "schema/access.h"

namespace sedge::cli::mosquitto {

struct File {
    std::string name;
    std::vector<std::string> lines{};
};

// A line that is not carried over. The reason never quotes a password or a hash.
struct Omission {
    std::string file;
    std::size_t line = 0;
    std::string reason;
    bool operator==(const Omission&) const = default;
};

struct Grant {
    Operation operation = Operation::read;
    std::string filter;  // may hold kUserPlaceholder
    std::size_t line = 0;
};

struct User {
    std::optional<ScramVerifier> password{};
    std::size_t password_line = 0;
    std::vector<Grant> grants{};
};

struct Import {
    std::map<std::string, User> users;  // with kEveryUser, if there are patterns
    std::vector<Omission> omissions;
};

// bad_request if a file is not of its kind, or if Mosquitto would refuse the ACL file: the meaning of all later lines
// is then in doubt.
Result<Import> read_files(const File& passwords, const File& acl);

}  // namespace sedge::cli::mosquitto
