#include "schema/message_body.h"

#include <memory>

#include "schema/request.h"
#include "schema/response.h"

namespace sedge {

template <class Variant>
MessageBody<Variant>::MessageBody() = default;
template <class Variant>
MessageBody<Variant>::MessageBody(const MessageBody& other) = default;
template <class Variant>
[[gnu::noinline]] MessageBody<Variant>::MessageBody(MessageBody&& other) noexcept = default;
template <class Variant>
[[gnu::noinline]] MessageBody<Variant>::~MessageBody() = default;

template <class Variant>
MessageBody<Variant>& MessageBody<Variant>::operator=(const MessageBody& other) {
    *this = MessageBody(other);
    return *this;
}

// The variant's own assignment has a copy of the destructor for each type, which takes minutes to optimize.
template <class Variant>
MessageBody<Variant>& MessageBody<Variant>::operator=(MessageBody&& other) noexcept {
    if (this == &other) return *this;
    std::destroy_at(this);
    std::construct_at(this, std::move(other));
    return *this;
}

template struct MessageBody<RequestVariant>;
template struct MessageBody<ResponseVariant>;

}  // namespace sedge
