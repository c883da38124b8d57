// `sedge user ...`: the work.
#include <filesystem>
#include <thread>

#include "client/cli/backup/mesh_calls.h"
#include "client/cli/clocks.h"
#include "client/cli/definitions/mesh_state.h"
#include "client/cli/output/complaint.h"
#include "client/cli/output/output.h"
#include "client/cli/parse.h"
#include "client/cli/security/commands.h"
#include "client/cli/security/json.h"
#include "client/cli/security/new_key_files.h"
#include "client/cli/security/password.h"
#include "client/net/key_file.h"
#include "schema/support/format.h"
#include "schema/support/printable.h"
#include "schema/support/quantity.h"
#include "schema/support/shell_word.h"
#include "schema/support/text/iso_time.h"

namespace sedge::cli {
namespace {

// All but the key that --out makes.
Result<UserSettings> settings_in(const UserArguments& arguments, const UserInfo& stored) {
    if (Status status = check_user_name(arguments.name); !status.ok() && arguments.name != kEveryUser) return status;
    UserSettings settings{.quota = arguments.quota};
    if (arguments.removes_key) settings.public_key.emplace();
    if (arguments.removes_password) settings.password.emplace();
    if (arguments.keeps_old || arguments.drops_old) settings.keeps_old = arguments.keeps_old;
    if (arguments.public_key) {
        const Result<std::string> key = public_key_in(*arguments.public_key);
        if (!key) return key.status();
        settings.public_key = *key;
    }
    if (!arguments.reads_password) return settings;
    const Result<std::string> password = read_password_from_stdin();
    if (!password) return password.status();
    Result<std::vector<ScramVerifier>> verifiers = verifiers_for(*password, stored.password);
    if (!verifiers) return verifiers.status();
    settings.password = std::move(*verifiers);
    return settings;
}

std::string changed_user_text(bool is_new, const UserResponse& response, const std::optional<WrittenKeyPair>& files) {
    const std::string name = printable(response.user.name);
    const char* const outcome = !response.changed ? " is like this already\n" : is_new ? " added\n" : " changed\n";
    std::string text = "user " + name + outcome;
    if (files) text += "Its client needs " + printable(files->secret_file) + " and the public mesh.key.\n";
    if (files && !is_new) {
        text += std::string(response.user.has_password ? "Its password and its" : "Its") +
                " client certificates stay valid, unless `sedge user revoke " + name + "` has run before.\n";
    }
    if (response.user.has_old_credential)
        text += "Its old key or password stays valid until: sedge user alter " + name + " --drop-old\n";
    if (is_new && response.user.permissions.empty()) {
        text += "It has no permissions yet beside those for '*'; for example: sedge acl allow " + name +
                " write --topic TOPIC\n";
    }
    return text;
}

// Empty if it cannot be read; the change itself then says why.
UserInfo stored_user(const Context& context, const UserArguments& arguments) {
    if ((!arguments.reads_password && !arguments.out) || !backup::first_contact(context).ok()) return {};
    Context patient = context;
    patient.timeout_given = true;
    const Reply reply =
        backup::MeshCalls(patient).call({}, ListUsersRequest{.user = arguments.name, .with_passwords = true});
    const auto* listed = reply.status.ok() ? std::get_if<ListUsersResponse>(&reply.body) : nullptr;
    return listed == nullptr || listed->users.empty() ? UserInfo{} : listed->users.front();
}

// Whether an earlier run of the same command has written the user's present key.
bool has_written_key(const UserArguments& arguments, const UserInfo& stored) {
    const auto file = read_key_file(arguments.out.value_or("") + "/" + arguments.name + ".key_secret", "the key");
    return file.ok() && to_z85(file->keys.public_key) == stored.public_key;
}

int change_user(const Context& context, const UserArguments& arguments, bool is_new) {
    const std::string what = (is_new ? "user add " : "user alter ") + arguments.name;
    const UserInfo stored = stored_user(context, arguments);
    Result<UserSettings> settings = settings_in(arguments, stored);
    if (!settings) return refuse_usage(what + ": " + settings.status().message);

    // The key is durable before the mesh learns of it, so that no user is left with a key that nobody has.
    NewKeyFiles new_files(arguments.out.value_or(""));
    std::optional<WrittenKeyPair> files;
    if (arguments.out && is_new && has_written_key(arguments, stored)) {
        settings->public_key = stored.public_key;
    } else if (arguments.out) {
        const Result<WrittenKeyPair> written = new_files.write(arguments.name);
        if (!written) return refuse_usage(what + ": " + written.status().message);
        files = *written;
        settings->public_key = written->public_key;
    }

    Admin admin(context.connect_options(), context.timeout_ms);
    if (const auto info =
            settings->keeps_old ? definitions::await_feature_level_5(admin, context.timeout_ms) : ClusterInfoResponse{};
        !info.ok())
        return report_failure(context, what, info.status(), admin.last_node());
    const auto response =
        is_new ? admin.add_user(arguments.name, *settings) : admin.alter_user(arguments.name, *settings);
    const bool is_unconfirmed = !response && response.status().code == ErrorCode::unconfirmed;
    if (response || is_unconfirmed) new_files.keep();
    if (!response) {
        const int code = report_failure(context, what, response.status(), admin.last_node());
        if (is_unconfirmed && files) {
            complain(files->secret_file + " is kept, because the mesh may have stored its key. If `sedge user list` " +
                     "does not show it, repeat the command with --public-key " + shell_word(files->public_file) +
                     " instead of --out");
        }
        return code;
    }
    const std::string text =
        context.json ? json_of_changed_user(*response, files) : changed_user_text(is_new, *response, files);
    return print(text) ? kDone : kLeftUndone;
}

bool gives_credential(const UserArguments& arguments) {
    return arguments.out || arguments.public_key || arguments.reads_password;
}

std::string rate_cell(std::uint64_t bytes_per_second) {
    return bytes_per_second == 0 ? "-" : format_size_bytes(bytes_per_second) + "/s";
}

}  // namespace

// The argument may be a secret key by mistake, so a message repeats it only if a file has that name.
Result<std::string> public_key_in(const std::string& argument) {
    std::error_code ignored;
    if (std::filesystem::exists(argument, ignored)) {
        const Result<KeyFile> file = read_key_file(argument, "the public key");
        if (!file) return file.status();
        return to_z85(file->keys.public_key);
    }
    const std::string_view text = trimmed(argument);
    // A mistyped path may be 40 characters long, and valid Z85.
    const bool is_path = text.ends_with(".key") || text.ends_with(".key_secret");
    if (!is_path && key_from_z85(text)) return std::string(text);
    if (is_path) return Status{ErrorCode::bad_request, "--public-key: there is no file " + argument};
    return Status{ErrorCode::bad_request, formatted("--public-key is neither a key file nor a key: it has {} "
                                                    "characters, and a key has 40 of Z85. Put a key in single quotes",
                                                    text.size())};
}

Result<std::vector<UserInfo>> find_users(Admin& admin, const std::string& name) {
    if (name.empty()) return admin.list_users();
    Result<UserInfo> user = admin.describe_user(name);
    if (!user) return user.status();
    return std::vector{std::move(*user)};
}

int user_add(const Context& context, const UserArguments& arguments) {
    if (!gives_credential(arguments)) {
        return refuse_usage("a user needs a key or a password: give --out DIR, --public-key Z85 or --password-stdin");
    }
    return change_user(context, arguments, /*is_new=*/true);
}

int user_alter(const Context& context, const UserArguments& arguments) {
    const auto& [connections, bytes_in, bytes_out] = arguments.quota;
    const bool removes = arguments.removes_key || arguments.removes_password || arguments.drops_old;
    if (!gives_credential(arguments) && !removes && !connections && !bytes_in && !bytes_out) {
        return refuse_usage("nothing to change; see `sedge user alter --help`");
    }
    return change_user(context, arguments, /*is_new=*/false);
}

int user_list(const Context& context, const UserArguments& arguments) {
    Admin admin(context.connect_options(), context.timeout_ms);
    auto users = find_users(admin, arguments.name);
    if (!users) return report_failure(context, "user list", users.status(), admin.last_node());
    // `acl list` shows its permissions.
    std::erase_if(*users, [](const UserInfo& each) { return each.name == kEveryUser && each.quota == Quota{}; });
    for (const UserInfo& each : *users) {
        if (each.has_old_credential) complain("note: an old key or password of '" + each.name + "' is still valid");
    }
    if (context.json) return print(json_of_users(*users)) ? kDone : kLeftUndone;
    Table table({"USER", "PUBLIC KEY", "PASSWORD", "CONNECTIONS", "BYTES IN", "BYTES OUT", "PERMISSIONS"});
    for (const UserInfo& user : *users) {
        const Quota& quota = user.quota;
        table.row({user.name, user.public_key.empty() ? "-" : user.public_key, user.has_password ? "yes" : "no",
                   quota.connections == 0 ? "-" : std::to_string(quota.connections), rate_cell(quota.bytes_in),
                   rate_cell(quota.bytes_out), std::to_string(user.permissions.size())});
    }
    return print(table.text(context.display)) ? kDone : kLeftUndone;
}

int user_revoke(const Context& context, const UserArguments& arguments) {
    Admin admin(context.connect_options(), context.timeout_ms);
    const auto result = sedge::revoke_user(admin, arguments.name);
    if (!result.ok())
        return report_failure(context, "user revoke " + arguments.name, result.status(), admin.last_node());
    const Revocation& revoked = *result;
    // A certificate's dates count whole seconds, so one that a script issues next must begin in a later one.
    constexpr std::uint64_t kSecondMs = 1'000;
    std::this_thread::sleep_for(std::chrono::milliseconds(kSecondMs - unix_time_ms() % kSecondMs));
    if (context.json) return print(revocation_json(revoked, JsonStyle::indented)) ? kDone : kLeftUndone;
    const std::string name = printable(arguments.name);
    std::string text = "user " + name + " revoked\nIts client certificates must begin after " +
                       format_iso_time(revoked.until_ms) + ".\n";
    text += name == kAdminName
                ? "Its key stays valid until the nodes get another --admin-key.\n"
                : "It has no key and no password; for example: sedge user alter " + name + " --out DIR\n";
    return print(text) ? kDone : kLeftUndone;
}

int user_remove(const Context& context, const UserArguments& arguments) {
    Admin admin(context.connect_options(), context.timeout_ms);
    const Status status = admin.remove_user(arguments.name);
    if (!status.ok()) return report_failure(context, "user remove " + arguments.name, status, admin.last_node());
    const std::string text = "user " + printable(arguments.name) + " removed\n";
    return print(context.json ? removed_user_json(arguments.name, JsonStyle::indented) : text) ? kDone : kLeftUndone;
}

}  // namespace sedge::cli
