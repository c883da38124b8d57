// The requests about invitations, and their fields by their names on the wire.
#pragma once

#include "schema/codec/user_messages.h"

namespace sedge::codec {

inline constexpr std::array kInvitationApis{
    api<CreateInvitationRequest, InvitationsResponse>("create_invitation").since(2),
    api<DeleteInvitationRequest, InvitationsResponse>("delete_invitation").since(2),
    api<ListInvitationsRequest, InvitationsResponse>("list_invitations").since(2).read_only(),
    api<EnrolRequest, UserResponse>("enrol").since(2),
};

template <class Invitation>
bool has_quota(const Invitation& invitation) {
    return invitation.quota != Quota{};
}

// The mesh's register holds invitations in this form, too.
template <>
inline constexpr auto kFields<InvitationInfo> =
    Table{required("name", &InvitationInfo::name),
          required("public_key", &InvitationInfo::public_key),
          required("uses", &InvitationInfo::uses),
          required("used", &InvitationInfo::used),
          required("expires_ms", &InvitationInfo::expires_ms),
          required("permissions", &InvitationInfo::permissions),
          optional("claims", &InvitationInfo::claims),
          always("quota", &InvitationInfo::quota).only_if(has_quota<InvitationInfo>)};

template <>
inline constexpr auto kFields<CreateInvitationRequest> =
    Table{required("name", &CreateInvitationRequest::name),
          required("public_key", &CreateInvitationRequest::public_key),
          required("uses", &CreateInvitationRequest::uses),
          required("lifetime_ms", &CreateInvitationRequest::lifetime_ms),
          required("permissions", &CreateInvitationRequest::permissions),
          optional("claims", &CreateInvitationRequest::claims),
          always("quota", &CreateInvitationRequest::quota).only_if(has_quota<CreateInvitationRequest>)};

template <>
inline constexpr auto kFields<DeleteInvitationRequest> = Table{required("name", &DeleteInvitationRequest::name)};

template <>
inline constexpr auto kFields<InvitationsResponse> =
    Table{required("invitations", &InvitationsResponse::invitations),
          optional("changed", &InvitationsResponse::changed), required("now_ms", &InvitationsResponse::now_ms)};

template <>
inline constexpr auto kFields<EnrolRequest> =
    Table{required("user", &EnrolRequest::user), required("public_key", &EnrolRequest::public_key)};

}  // namespace sedge::codec
