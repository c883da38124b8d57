// The users of a plan. A listed user gets exactly its permissions and quotas, and keeps a credential that is left out.
#include <algorithm>
#include <array>
#include <map>

#include "client/cli/definitions/plan.h"
#include "client/cli/input_file.h"
#include "client/cli/security/commands.h"
#include "client/cli/security/password.h"
#include "client/cli/security/permission_text.h"
#include "client/cli/sites/ticket.h"
#include "schema/support/format.h"
#include "schema/support/join.h"
#include "schema/support/quantity.h"
#include "schema/support/text/ascii.h"

namespace sedge::cli::definitions {
namespace {

constexpr std::array<std::pair<std::string_view, std::uint64_t Quota::*>, 3> kQuotaKeys{
    {{"max_connections", &Quota::connections},
     {"max_bytes_in", &Quota::bytes_in},
     {"max_bytes_out", &Quota::bytes_out}}};

struct WantedUser {
    std::optional<std::string> public_key{}, password{};
    Quota quota{};
    std::vector<Permission> permissions{};
    bool keeps_old = false;
};

// An error names the line, and never repeats it.
std::map<std::string, std::string> read_passwords(Plan& plan) {
    std::map<std::string, std::string> passwords;
    const Setting* file = find_setting(plan.wanted.top, "password_file");
    if (file == nullptr) return passwords;
    const std::string path = plan.wanted.folder / file->value();
    const Result<std::string> text = read_option_text("password_file", path, kMaxFileBytes);
    if (!text.ok()) plan.refuse(file->line, text.status().message);
    std::size_t number = 0;
    for (std::string_view line : split_at('\n', text.ok() ? std::string_view(*text) : "")) {
        ++number;
        if (line.ends_with('\r')) line.remove_suffix(1);
        if (trimmed(line).empty() || line.starts_with('#')) continue;
        const std::size_t colon = std::min(line.find(':'), line.size());
        const std::string name(trimmed(line.substr(0, colon))), password(line.substr(std::min(colon + 1, line.size())));
        const char* problem = !check_user_name(name).ok() || password.empty() ? "a line is NAME:PASSWORD"
                              : password.size() > kMaxPasswordBytes || password.contains('\0')
                                  ? "a password is text of at most 1,024 bytes"
                              : password.starts_with("$7$") || password.starts_with("$6$")
                                  ? "this is a hash of Mosquitto; `sedge user import` reads those"
                              : !passwords.emplace(name, password).second ? "an earlier line has this user too"
                                                                          : nullptr;
        if (problem != nullptr) plan.refuse(0, formatted("{}:{}: {}", path, number, problem));
    }
    return passwords;
}

Status read_user_setting(const Plan& plan, const Setting& setting, WantedUser& user) {
    if (setting.key == "allow") {
        for (const std::string& text : setting.values) {
            const Result<Permission> permission = parse_permission(text);
            if (Status status = permission.ok() ? check_permission(*permission) : permission.status(); !status.ok())
                return status;
            if (permission->pattern == kGroupsTopic) return mistake("only the admin may use the topic __groups");
            if (!std::ranges::contains(user.permissions, *permission)) user.permissions.push_back(*permission);
        }
        if (user.permissions.size() <= limits::kMaxPermissionsPerUser) return {};
        return mistake(formatted("a user has at most {} permissions", limits::kMaxPermissionsPerUser));
    }
    const std::string& value = setting.value();
    if (setting.key == "keep_old") {
        user.keeps_old = value == "true";
        return user.keeps_old || value == "false" ? Status{} : mistake("keep_old is true or false");
    }
    if (setting.key == "public_key") {
        const Result<std::string> key =
            value.empty() ? value
                          : public_key_in(value.ends_with(".key") ? (plan.wanted.folder / value).string() : value);
        if (key.ok()) user.public_key = *key;
        return key.ok() ? Status{} : key.status();
    }
    const bool is_count = setting.key == kQuotaKeys.front().first;
    const auto number = is_count ? parse_whole_number(value) : parse_size_bytes(value);
    for (const auto& [key, field] : kQuotaKeys) {
        if (key == setting.key) user.quota.*field = number.value_or(0);
    }
    return number ? Status{}
                  : mistake(setting.key +
                            (is_count ? " is a whole number" : " is bytes a second: " + size_problem(value)));
}

WantedUser read_user(Plan& plan, const Section& section) {
    std::vector<std::string> known{"allow", "public_key", "keep_old"};
    for (const auto& [key, field] : kQuotaKeys) known.emplace_back(key);
    WantedUser user;
    for (const Setting& each : section.settings) {
        if (each.key.starts_with("password")) {
            plan.refuse(
                each.line,
                R"(passwords stand in a file of their own; name it in the first line, as password_file = "FILE")");
        } else if (!std::ranges::contains(known, each.key)) {
            plan.refuse_key(each, known);
        } else if (each.key == "allow" || plan.is_single(each)) {
            if (const Status status = read_user_setting(plan, each, user); !status.ok())
                plan.refuse(each.line, status.message);
        }
    }
    return user;
}

template <class Response>
Status status_of(const Result<Response>& result) {
    return result.ok() ? Status{} : result.status();
}

void plan_credentials(Plan& plan, const Section& section, const WantedUser& wanted, const UserInfo* found) {
    const UserInfo old = found != nullptr ? *found : UserInfo{section.name};
    UserSettings settings{.quota = {wanted.quota.connections, wanted.quota.bytes_in, wanted.quota.bytes_out}};
    std::vector<std::string> parts;
    if (wanted.public_key && wanted.public_key != old.public_key) {
        settings.public_key = wanted.public_key;
        parts.emplace_back(wanted.public_key->empty() ? "no key" : "new key");
    }
    if (wanted.password) {
        const auto verifiers = verifiers_for(*wanted.password, old.password);
        if (!verifiers.ok()) return plan.refuse(section, verifiers.status());
        if (*verifiers != old.password) settings.password = *verifiers;
        if (settings.password) parts.emplace_back("new password");
    }
    if (found != nullptr && (wanted.keeps_old || old.has_old_credential)) settings.keeps_old = wanted.keeps_old;
    if (settings.keeps_old == false) parts.emplace_back("no old key or password");
    if (wanted.quota != old.quota)
        parts.push_back(difference_text(settings_of(UserInfo{.name = {}, .quota = old.quota}),
                                        settings_of(UserInfo{.name = {}, .quota = wanted.quota})));
    const bool is_new = found == nullptr && section.name != kEveryUser;
    if (is_new && !settings.public_key && !settings.password)
        plan.warnings.push_back("the user '" + section.name + "' gets neither a key nor a password");
    if (!is_new && parts.empty()) return;
    plan.changes.push_back({is_new ? "add" : "change", "user", section.name, join(parts, ", "),
                            [&admin = plan.mesh.admin, name = section.name, settings, is_new] {
                                return status_of(is_new ? admin.add_user(name, settings)
                                                        : admin.alter_user(name, settings));
                            }});
}

// A narrower permission comes before the wider one goes, so that nothing is refused in between.
void plan_permissions(Plan& plan, const std::string& name, const std::vector<Permission>& before,
                      const std::vector<Permission>& after) {
    for (const bool adds : {true, false}) {
        for (const Permission& each : adds ? after : before) {
            if (std::ranges::contains(adds ? before : after, each)) continue;
            plan.changes.push_back({adds ? "add" : "remove", "permission", name, permission_text(each),
                                    [&admin = plan.mesh.admin, name, each, adds] {
                                        return status_of(adds ? admin.add_permission(name, each)
                                                              : admin.remove_permission(name, each));
                                    }});
        }
    }
}

// An old export must not bring a cancelled ticket back.
void keep_ticket(Plan& plan, const UserInfo& site, WantedUser& wanted) {
    if (wanted.public_key.value_or(site.public_key) != site.public_key)
        plan.warnings.push_back("the site '" + site.name + "' keeps its present ticket; only `site add` changes that");
    wanted.public_key.reset();
    wanted.keeps_old = site.has_old_credential;
}

// `sedge site remove` leaves a revocation.
bool is_removed_site(Plan& plan, const Section& section, const WantedUser& wanted) {
    if (plan.issues_ticket || !has_ticket(UserInfo{.name = section.name, .permissions = wanted.permissions}))
        return false;
    const auto revocations = plan.mesh.calls.revocations();
    if (!revocations.ok()) plan.refuse(section, revocations.status());
    if (!revocations.ok() || !std::ranges::contains(*revocations, section.name, &Revocation::user)) return false;
    plan.warnings.push_back("the site '" + section.name + "' was removed, and stays so; only `site add` changes that");
    return true;
}

Status check_user(const Plan& plan, const std::string& name, const WantedUser& wanted, std::set<std::string>& keys) {
    if (name == kEveryUser)
        return wanted.public_key ? mistake("public_key: '*' stands for every user, and has no key") : Status{};
    if (name == kAdminName || name == "anonymous" || name == "node") return mistake("this name is reserved");
    const std::string key = wanted.public_key.value_or("");
    const auto has_key = [&](const UserInfo& each) { return each.name != name && each.public_key == key; };
    if (!key.empty() && (!keys.insert(key).second || std::ranges::any_of(plan.mesh.users, has_key)))
        return mistake("public_key: another user has this key");
    return check_user_name(name);
}

}  // namespace

Settings settings_of(const UserInfo& user) {
    Settings settings;
    add_text(settings, "public_key", user.public_key);
    if (user.has_old_credential) settings.push_back({"keep_old", {"true"}, Setting::Form::literal});
    for (const auto& [key, field] : kQuotaKeys) {
        if (field == &Quota::connections)
            add_number(settings, std::string(key), user.quota.*field);
        else if (user.quota.*field != 0)
            add_text(settings, std::string(key), format_size_bytes(user.quota.*field));
    }
    std::vector<std::string> permissions(user.permissions.size());
    std::ranges::transform(user.permissions, permissions.begin(), permission_text);
    std::ranges::sort(permissions);
    add_texts(settings, "allow", std::move(permissions));
    return settings;
}

void plan_users(Plan& plan) {
    const std::map<std::string, std::string> passwords = read_passwords(plan);
    std::vector<Section> sections = plan.wanted.users;
    for (const auto& [name, password] : passwords) {
        if (!std::ranges::contains(plan.wanted.users, name, &Section::name)) sections.push_back({name});
    }
    std::set<std::string> keys;
    for (const Section& section : sections) {
        WantedUser wanted = read_user(plan, section);
        if (const auto given = passwords.find(section.name); given != passwords.end()) wanted.password = given->second;
        if (const Status status = check_user(plan, section.name, wanted, keys); !status.ok())
            plan.refuse(section, status);
        const UserInfo* old = plan.mesh.find_user(section.name);
        if (old == nullptr && is_removed_site(plan, section, wanted)) continue;
        if (old != nullptr && has_ticket(*old) && !plan.issues_ticket) keep_ticket(plan, *old, wanted);
        plan_credentials(plan, section, wanted, old);
        plan_permissions(plan, section.name, old != nullptr ? old->permissions : std::vector<Permission>(),
                         wanted.permissions);
    }
    for (const UserInfo& each : plan.mesh.users) {
        if (std::ranges::contains(sections, each.name, &Section::name) || has_ticket(each)) continue;
        if (!plan.prunes && each.has_password && find_setting(plan.wanted.top, "password_file") != nullptr)
            plan.warnings.push_back("the files lack the user '" + each.name +
                                    "', who can log in until you add --prune");
        if (!plan.prunes) continue;
        plan.changes.push_back({"remove", "user", each.name, {}, [&admin = plan.mesh.admin, name = each.name] {
                                    return admin.remove_user(name);
                                }});
    }
}

}  // namespace sedge::cli::definitions
