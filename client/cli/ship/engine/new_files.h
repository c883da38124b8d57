// The second step of a look: a file that holds no known generation is a copy, is unreadable, or becomes a generation.
#pragma once

#include "client/cli/ship/engine/survey.h"

namespace sedge::cli::ship {

// False if a file was truncated meanwhile.
bool add_new_files(Survey& survey);

}  // namespace sedge::cli::ship
