// Combines lambdas into one visitor for std::visit, which then fails to compile if an alternative has none.
#pragma once

#include <concepts>

namespace sedge::node {

template <class... Lambdas>
struct Overloaded : Lambdas... {
    using Lambdas::operator()...;
};
template <class... Lambdas>
Overloaded(Lambdas...) -> Overloaded<Lambdas...>;

// Lets one lambda take several alternatives, each of which it names.
template <class Type, class... Types>
concept OneOf = (std::same_as<Type, Types> || ...);

}  // namespace sedge::node
