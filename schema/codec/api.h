// What the protocol says about each kind of request, apart from its fields. The rows are in the *_messages.h files.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>
#include <type_traits>
#include <variant>

#include "schema/request.h"
#include "schema/response.h"

namespace sedge::codec {

enum class ServedBy : std::uint8_t { any_node, partition_leader, coordinator };

struct Api {
    std::string_view name;
    std::size_t request = 0;   // its index in RequestBody
    std::size_t response = 0;  // in ResponseBody
    std::uint32_t since_version = 1;
    ServedBy served_by = ServedBy::any_node;
    bool is_read_only = false;  // it may be repeated after an unknown outcome
    // A second name, for a request with a filter, a condition or a key. An older node would skip those fields, and do
    // more than it was asked to; under this name it rejects the request.
    std::string_view guarded_name{};

    constexpr Api since(std::uint32_t version) const {
        return {name, request, response, version, served_by, is_read_only, guarded_name};
    }
    constexpr Api guarded_as(std::string_view other_name) const {
        return {name, request, response, since_version, served_by, is_read_only, other_name};
    }
    constexpr Api at_leader() const { return at(ServedBy::partition_leader); }
    constexpr Api at_coordinator() const { return at(ServedBy::coordinator); }
    constexpr Api at(ServedBy node) const {
        return {name, request, response, since_version, node, is_read_only, guarded_name};
    }
    constexpr Api read_only() const { return {name, request, response, since_version, served_by, true, guarded_name}; }
};

template <class Body, class... All>
constexpr std::size_t index_in(std::type_identity<std::variant<All...>> /*variant*/) {
    constexpr std::array kIsBody{std::is_same_v<Body, All>...};
    static_assert(std::ranges::count(kIsBody, true) == 1);
    return static_cast<std::size_t>(std::ranges::find(kIsBody, true) - kIsBody.begin());
}

template <class Request, class Response>
constexpr Api api(std::string_view name) {
    return {name, index_in<Request>(std::type_identity<RequestVariant>()),
            index_in<Response>(std::type_identity<ResponseVariant>())};
}

const Api& api_of(const RequestBody& request);

}  // namespace sedge::codec
