#ifndef TESTS_ENGINE_STORAGE_CHANGE_GENERATOR_H_
#define TESTS_ENGINE_STORAGE_CHANGE_GENERATOR_H_

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "engine/base/random.h"
#include "engine/types/saved_state.h"

namespace cachalot {

// Any change that a node may order after `state`.
StateChange DrawChange(const SavedState& state, Random& random);

// The same for equal states.
std::string TextOf(const SavedState& state);

// Which of `states`, each one change after the one before it, a process has
// found: the latest that it can be. Nothing: none of them. Its snapshot may be
// an earlier one, if its log leads to the same.
std::optional<size_t> FindState(const std::vector<SavedState>& states,
                                const SavedState& found);

}  // namespace cachalot

#endif  // TESTS_ENGINE_STORAGE_CHANGE_GENERATOR_H_
