// `sedge security`, `sedge user` and `sedge acl` as functions. Each returns an ExitCode.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "client/cli/context.h"
#include "client/cli/security/new_key_files.h"
#include "schema/access.h"

namespace CLI {
class App;
}

namespace sedge::cli {

// Adds the three nouns to the command line. `context` outlives `app`.
void add_security_commands(CLI::App& app, Context& context);

struct InitArguments {
    std::string directory;
    std::string only;  // "mesh" or "admin"; empty: both
};
int security_init(const Context& context, const InitArguments& arguments);

struct TlsArguments {
    std::string directory;
    std::vector<std::string> hosts;
    std::vector<std::string> clients;
    int days = 825;  // the most that Apple's devices accept of a server
};
int security_tls(const Context& context, const TlsArguments& arguments);
Result<std::vector<WrittenCertificate>> write_tls_files(const TlsArguments& arguments);

void add_quota_options(CLI::App& command, QuotaChange& quota);

struct UserArguments {
    std::string name;
    std::optional<std::string> out;         // the directory for a new key pair
    std::optional<std::string> public_key;  // Z85, or the path of a key file
    bool reads_password = false;
    bool removes_key = false;
    bool removes_password = false;
    bool keeps_old = false, drops_old = false;
    QuotaChange quota;
};
int user_add(const Context& context, const UserArguments& arguments);
int user_alter(const Context& context, const UserArguments& arguments);
int user_list(const Context& context, const UserArguments& arguments);
int user_revoke(const Context& context, const UserArguments& arguments);
int user_remove(const Context& context, const UserArguments& arguments);

struct ImportArguments {
    std::string passwords;  // paths
    std::string acl;
    bool is_dry_run = false;
};
int user_import(const Context& context, const ImportArguments& arguments);

struct AclArguments {
    std::string user;
    std::string operation;
    std::vector<std::string> topics;  // patterns
    std::vector<std::string> groups;
    std::vector<std::string> transactional_ids;
    std::vector<std::string> keys;  // filters, for the topics
};
int acl_allow(const Context& context, const AclArguments& arguments);
int acl_list(const Context& context, const AclArguments& arguments);
int acl_remove(const Context& context, const AclArguments& arguments);

// The user of this name, or all users if `name` is empty.
Result<std::vector<UserInfo>> find_users(Admin& admin, const std::string& name);
// Z85, from the same or from the path of a key file.
Result<std::string> public_key_in(const std::string& argument);

}  // namespace sedge::cli
