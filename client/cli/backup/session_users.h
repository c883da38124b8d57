// Tells whether the user of a backup's MQTT session is the one who has that name after the restore. Pure.
#pragma once

#include <cstdint>
#include <optional>

#include "client/cli/backup/manifest.h"
#include "schema/mqtt/session_record.h"

namespace sedge::cli::backup {

// False for a session without a user id.
inline bool lacks_user_of(const UserIds& users, const mqtt::SessionTerms& terms) {
    if (terms.user_id == kUnknownUserId) return false;
    const auto found = users.find(terms.user);
    return found == users.end() || !may_be_same_user(terms.user_id, found->second);
}

struct SessionUsers {
    enum class Verdict : std::uint8_t { same, other, only_name_known };

    UserIds restored{};                  // as they were when they were backed up
    std::optional<UserIds> of_backup{};  // see Manifest::latest_user_ids
    std::optional<UserIds> of_mesh{};    // only of the backup's own mesh, since another has drawn other ids

    Verdict judge(const mqtt::SessionTerms& terms) const {
        if (restored.contains(terms.user)) return lacks_user_of(restored, terms) ? Verdict::other : Verdict::same;
        if ((of_backup && lacks_user_of(*of_backup, terms)) || (of_mesh && lacks_user_of(*of_mesh, terms)))
            return Verdict::other;
        return of_mesh || terms.user_id == kUnknownUserId ? Verdict::same : Verdict::only_name_known;
    }
};

}  // namespace sedge::cli::backup
