#include "schema/sites.h"

#include <algorithm>

#include "schema/access.h"

namespace sedge {

Status check_expectation(const SiteExpectation& expectation) {
    std::string name = expectation.pattern;
    std::ranges::replace(name, '*', 'a');
    if (!check_user_name(name).ok())
        return {ErrorCode::bad_request, "a pattern is a user's name or a mesh id, in which * stands for any text"};
    if (expectation.within_ms < 1'000 || expectation.within_ms > limits::kMaxSiteWithinMs)
        return {ErrorCode::bad_request, "a site can be expected within 1s to 366d"};
    return {};
}

}  // namespace sedge
