// `sedge user import`: the work.
#include <fcntl.h>

#include <algorithm>
#include <set>

#include "client/cli/backup/mesh_calls.h"
#include "client/cli/files.h"
#include "client/cli/input/line_reader.h"
#include "client/cli/output/complaint.h"
#include "client/cli/output/output.h"
#include "client/cli/security/commands.h"
#include "client/cli/security/json.h"
#include "client/cli/security/mosquitto_files.h"
#include "client/cli/security/user_forecast.h"
#include "schema/keys/key_permissions.h"
#include "schema/mqtt/mqtt_rule.h"
#include "schema/mqtt/topic_names.h"
#include "schema/support/counted.h"
#include "schema/support/format.h"
#include "schema/support/printable.h"
#include "schema/support/unique_fd.h"

namespace sedge::cli {
namespace {

constexpr std::size_t kMaxImportLineBytes = 128U << 10U, kMaxImportBytes = 64U << 20U;
// Each step has the whole time-out, and a slow disk syncs so many changes within it.
constexpr std::size_t kChangesAtOnce = 32;

Result<mosquitto::File> read_import_file(const std::string& path) {
    mosquitto::File file{path};
    if (path.empty()) return file;
    const UniqueFd source(path == "-" ? ::dup(STDIN_FILENO) : ::open(path.c_str(), O_RDONLY | O_CLOEXEC));
    if (!source.is_open()) return file_error("open", path);
    LineReader reader(source.get(), kMaxImportLineBytes);
    std::size_t bytes = 0;
    std::string_view line;
    for (auto next = reader.next(line); next != LineReader::Next::end; next = reader.next(line)) {
        if (next == LineReader::Next::too_long || bytes > kMaxImportBytes)
            return Status{ErrorCode::bad_request,
                          path + " is too large, or has too long a line, for a file of Mosquitto"};
        if (next == LineReader::Next::wait) reader.fill();
        if (next != LineReader::Next::line) continue;
        bytes += line.size() + sizeof(std::string);
        file.lines.emplace_back(without_byte_order_marks(line));
    }
    errno = reader.error();
    return reader.error() == 0 ? Result<mosquitto::File>(std::move(file)) : file_error("read", path);
}

// The topics that may store messages of this filter, by the mesh's rules.
std::set<std::string> topics_for(const std::string& filter, const MqttRulesResponse& rules) {
    const std::string widest = key_filter_for("+", filter);
    std::set<std::string> topics;
    for (const auto* list : {&rules.rules, &rules.file_rules}) {
        for (const MqttRule& rule : *list) {
            if (mqtt::overlaps(rule.filter, widest)) topics.insert(rule.topic);
            if (mqtt::covers(rule.filter, widest)) return topics;
        }
    }
    topics.emplace(mqtt::kDefaultTopic);
    return topics;
}

class UserImport {
  public:
    UserImport(const Context& context, const ImportArguments& arguments, mosquitto::Import import)
        : context_(context),
          arguments_(arguments),
          users_(std::move(import.users)),
          connection_(context.connect_options()) {
        report_.is_dry_run = arguments.is_dry_run;
        report_.omissions = std::move(import.omissions);
    }

    int run();

  private:
    struct Change {
        RequestBody request;
        mosquitto::Omission source;  // the line to name if the mesh refuses it; its reason is the user's name
    };

    Status plan();
    void plan_user(const std::string& name, const mosquitto::User& user, const UserInfo* present);
    std::vector<Reply> send(const std::vector<RequestBody>& requests);
    Status apply(const std::vector<Change>& changes);
    std::string summary() const;

    const Context& context_;
    const ImportArguments& arguments_;
    const std::map<std::string, mosquitto::User> users_;
    Connection connection_;
    MqttRulesResponse rules_;
    std::set<std::string> topics_;  // the requests refer to these
    std::vector<Change> additions_, grants_;
    std::set<std::string_view> refused_users_;
    UserForecast forecast_;
    ImportReport report_;
};

Status UserImport::plan() {
    const auto present = backup::MeshCalls(context_).users_with_passwords();
    if (!present.ok()) return present.status();
    forecast_ = UserForecast(*present);
    Reply rules = connection_.call_until(ListMqttRulesRequest{}, context_.timeout_ms);
    if (!rules.status.ok()) return rules.status;
    rules_ = std::get<MqttRulesResponse>(std::move(rules.body));
    std::map<std::string_view, const UserInfo*> by_name;
    for (const UserInfo& each : *present) by_name[each.name] = &each;
    for (const auto& [name, user] : users_) plan_user(name, user, by_name[name]);
    return {};
}

void UserImport::plan_user(const std::string& name, const mosquitto::User& user, const UserInfo* present) {
    const auto password = user.password ? std::optional(std::vector{*user.password}) : std::nullopt;
    mosquitto::Omission source{arguments_.passwords, user.password_line, name};
    if (!password) source = {arguments_.acl, user.grants.front().line, name};
    if (present == nullptr && name != kEveryUser) {
        additions_.push_back({AddUserRequest{name, std::nullopt, password}, source});
        if (!password) report_.without_password.push_back(name);
    } else if (password && present->password != *password) {
        source.reason = "the user " + name + " exists; it gets the permissions, but keeps its own credentials";
        report_.omissions.push_back(source);
    }
    std::set<Permission> held;
    if (present != nullptr) held.insert(present->permissions.begin(), present->permissions.end());
    for (const mosquitto::Grant& grant : user.grants) {
        for (const std::string& topic : topics_for(grant.filter, rules_)) {
            if (!held.insert({grant.operation, ResourceKind::topic, topic, grant.filter}).second) continue;
            const AddPermissionRequest request{name, grant.operation, ResourceKind::topic, *topics_.insert(topic).first,
                                               grant.filter};
            grants_.push_back({request, {arguments_.acl, grant.line, name}});
        }
    }
}

// The only step in which a dry run differs from a real one.
std::vector<Reply> UserImport::send(const std::vector<RequestBody>& requests) {
    if (!arguments_.is_dry_run) return connection_.call_all_until(requests, backup::patience_ms(context_));
    std::vector<Reply> replies;
    for (const RequestBody& request : requests) {
        const auto* user = std::get_if<AddUserRequest>(&request);
        replies.emplace_back().status =
            user != nullptr ? forecast_.add(*user) : forecast_.add(std::get<AddPermissionRequest>(request));
    }
    return replies;
}

// The mesh changes one user at a time, so a step holds each user once.
Status UserImport::apply(const std::vector<Change>& changes) {
    std::map<std::string_view, std::size_t> counts;
    std::multimap<std::size_t, const Change*> by_round;
    for (const Change& each : changes) {
        if (!refused_users_.contains(each.source.reason)) by_round.emplace(counts[each.source.reason]++, &each);
    }
    for (auto next = by_round.begin(); next != by_round.end();) {
        std::vector<const Change*> step;
        std::vector<RequestBody> requests;
        for (const std::size_t round = next->first;
             next != by_round.end() && next->first == round && step.size() < kChangesAtOnce; ++next)
            requests.push_back(step.emplace_back(next->second)->request);
        const std::vector<Reply> replies = send(requests);
        for (std::size_t i = 0; i < step.size(); ++i) {
            const Status& status = replies[i].status;
            const auto& [file, line, user] = step[i]->source;
            const bool adds_user = std::holds_alternative<AddUserRequest>(requests[i]);
            if (is_retriable(status.code) || is_maybe_done(status.code) || status.code == ErrorCode::not_authorized)
                return status;
            if (status.ok()) ++(adds_user ? report_.users : report_.permissions);
            if (!status.ok()) report_.omissions.push_back({file, line, user + ": " + status.message});
            if (!status.ok() && adds_user) refused_users_.insert(user);
        }
    }
    return {};
}

std::string UserImport::summary() const {
    std::string text = (arguments_.is_dry_run ? "would add " : "added ") + counted(report_.users, "user") + " and " +
                       counted(report_.permissions, "permission") + "\n";
    if (!report_.omissions.empty()) text += counted(report_.omissions.size(), "line") + " cannot be carried over\n";
    if (!report_.without_password.empty()) {
        text += counted(report_.without_password.size(), "user") +
                " without a password can sign in only with a certificate, such as " +
                printable(report_.without_password.front()) + "\n";
    }
    if (arguments_.acl.empty() && report_.users != 0)
        text +=
            "They have no permissions yet; for example: sedge acl allow '*' write --topic mqtt --key 'dev/{user}/#'\n";
    return text;
}

int UserImport::run() {
    Status status = plan();
    if (!status.ok()) return report_failure(context_, "user import", status);
    status = apply(additions_);
    if (status.ok()) status = apply(grants_);
    if (arguments_.is_dry_run && forecast_.may_fill_space())
        complain(
            "note: a dry run cannot tell whether so many users fit the mesh's space for users and topics, which is a "
            "quarter of its smallest --segment-bytes");
    auto& omissions = report_.omissions;
    std::ranges::stable_sort(omissions, {},
                             [](const mosquitto::Omission& each) { return std::tie(each.file, each.line); });
    omissions.erase(std::unique(omissions.begin(), omissions.end()), omissions.end());
    for (const mosquitto::Omission& each : omissions)
        complain(formatted("line {} of {} is left out: {}", each.line, each.file, each.reason));
    const bool is_printed = print(context_.json ? json_of_import(report_) : summary());
    if (status.ok()) return is_printed && omissions.empty() ? kDone : kLeftUndone;
    const int code = report_failure(context_, "user import", status);
    if (report_.users + report_.permissions == 0) return code;
    complain("the import is unfinished; the same command goes on from here");
    return kLeftUndone;
}

}  // namespace

int user_import(const Context& context, const ImportArguments& arguments) {
    if (arguments.passwords.empty() && arguments.acl.empty())
        return refuse_usage("give --mosquitto-passwords FILE, --mosquitto-acl FILE or both");
    const auto passwords = read_import_file(arguments.passwords), acl = read_import_file(arguments.acl);
    auto import = !passwords.ok() ? passwords.status()
                  : !acl.ok()     ? acl.status()
                                  : mosquitto::read_files(*passwords, *acl);
    if (!import.ok()) return refuse_usage("user import: " + import.status().message + "; nothing was changed");
    const auto cluster = backup::first_contact(context);
    if (!cluster.ok()) return report_failure(context, "user import", cluster.status());
    return UserImport(context, arguments, std::move(*import)).run();
}

}  // namespace sedge::cli
