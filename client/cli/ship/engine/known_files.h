// The first step of a look: finds the file that holds all of each known generation.
#pragma once

#include "client/cli/ship/engine/survey.h"

namespace sedge::cli::ship {

// Sets the places of the generations, their open files and the candidates' generations.
void find_known_files(Survey& survey);

}  // namespace sedge::cli::ship
