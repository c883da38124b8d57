// Mosquitto's password file and ACL file. A line "--" separates the two.
#include "client/cli/security/mosquitto_files.h"
#include "tests/fuzz/fuzz_input.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    using namespace sedge;
    cli::mosquitto::File passwords{"passwords"}, acl{"acl"};
    cli::mosquitto::File* file = &passwords;
    for (std::string_view rest = as_text(fuzz_bytes(data, size)); !rest.empty();) {
        const std::string_view line = rest.substr(0, rest.find('\n'));
        rest.remove_prefix(std::min(rest.size(), line.size() + 1));
        if (line == "--") file = &acl;
        if (line != "--") file->lines.emplace_back(line);
    }
    const auto import = cli::mosquitto::read_files(passwords, acl);
    if (!import.ok()) return 0;
    for (const auto& [name, user] : import->users) {
        fuzz_require(name == kEveryUser ? !user.password : check_user_name(name).ok(), "a mesh takes the name");
        fuzz_require(!user.password || check_password({*user.password}).ok(), "a mesh takes the password");
        for (const cli::mosquitto::Grant& grant : user.grants) {
            fuzz_require(!grant.filter.empty() &&
                             check_permission({grant.operation, ResourceKind::topic, "mqtt", grant.filter}).ok(),
                         "a mesh takes the permission, and it has a key filter");
        }
    }
    return 0;
}
