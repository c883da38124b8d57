// The std::variant of all requests, or of all responses.
//
// To copy, move and destroy a variant of so many types takes each unit up to half a minute to compile. So only
// message_body.cc has those functions.
#pragma once

#include <cstddef>
#include <type_traits>
#include <utility>
#include <variant>

namespace sedge {

template <class Type, class Variant>
inline constexpr bool kIsAlternative = false;
template <class Type, class... Alternatives>
inline constexpr bool kIsAlternative<Type, std::variant<Alternatives...>> = (std::is_same_v<Type, Alternatives> || ...);

template <class Variant>
struct MessageBody : Variant {
    MessageBody();
    template <class Message>
        requires kIsAlternative<std::remove_cvref_t<Message>, Variant>
    MessageBody(Message&& message)
        : Variant(std::in_place_type<std::remove_cvref_t<Message>>, std::forward<Message>(message)) {}
    MessageBody(const MessageBody& other);
    MessageBody(MessageBody&& other) noexcept;
    MessageBody& operator=(const MessageBody& other);
    MessageBody& operator=(MessageBody&& other) noexcept;
    ~MessageBody();
};

}  // namespace sedge

// NOLINTBEGIN(bugprone-std-namespace-modification): the standard allows these two for a program's own type
template <class Variant>
struct std::variant_size<sedge::MessageBody<Variant>> : std::variant_size<Variant> {};
template <std::size_t Index, class Variant>
struct std::variant_alternative<Index, sedge::MessageBody<Variant>> : std::variant_alternative<Index, Variant> {};
// NOLINTEND(bugprone-std-namespace-modification)
