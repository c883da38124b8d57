#include "node/gateway/links/uplink.h"
#include "schema/remote/remote_profiles.h"

#include <algorithm>
#include <utility>

namespace sedge::gateway::link {
namespace {

constexpr std::string_view kUnknownKeyReason = "unknown_user";
constexpr std::uint64_t kMinRedialMs = 100;
constexpr std::uint64_t kSocketCheckMs = 1'000;
// The first response also waits for the handshakes of TCP and ZeroMQ.
constexpr std::uint64_t kRoundTripsToGreeting = 3;
constexpr std::uint64_t kSlowestLineBytesPerSecond = 250;
constexpr std::uint64_t kMaxSilenceFactor = 1'024;

}  // namespace

void Uplink::receive(Moment& moment, const std::string& own_mesh) {
    const std::uint64_t now_ms = moment.now_ms();
    if (!socket_) {
        if (link_.remotes.empty() || !moment.has_reached(redial_ms_)) return;
        dial(now_ms, own_mesh);
    }
    socket_->poll(moment);
    while (auto response = socket_->receive()) {
        last_response_ms_ = life_ms_ = now_ms;
        due_ms_.erase(response_correlation_id(response->header.view()).value_or(0));
        channel_.on_response(now_ms, response->header.view(), std::move(response->frames));
    }
    std::optional<LinkStall> failure = socket_->failure();
    const bool may_enrol = remote_kind_of(link_) == RemoteKind::sedge && !link_.remote.user.empty();
    if (may_enrol &&
        (dials_as_ == DialAs::invitee ? failure || greeting_ : failure && failure->reason == kUnknownKeyReason))
        return follow_enrolment(moment, failure.value_or(LinkStall{}));
    if (!failure && greeting_) failure = check_far_side(own_mesh);
    if (failure) {
        fail(now_ms, std::move(*failure));
        return moment.wake_at(redial_ms_);
    }
    if ((is_ready_ || greeting_) && moment.has_reached(dialled_ms_ + flapping_.probation_ms())) stall_.reset();
    if (!greeting_) return;
    const HelloResponse& hello = std::get<HelloResponse>(*greeting_);
    far_mesh_ = hello.mesh_id;
    packs_ = link_.compression != "none" && !hello.software.starts_with("sedge 0.4.");
    greeting_.reset();
    is_ready_ = true;
}

void Uplink::dial(std::uint64_t now_ms, const std::string& own_mesh) {
    while (channel_.has_request()) channel_.take_request();
    socket_ = dial_(address(), dials_as_);
    dialled_ms_ = life_ms_ = now_ms;
    bytes_moved_ = 0;
    const HelloRequest hello{link_.key_prefix.empty() ? std::string_view() : own_mesh};
    if (dials_as_ == DialAs::user) return hello_.start(hello, [this](const Reply& reply) { on_hello(reply); });
    hello_.start(EnrolRequest{link_.remote.user, link_.public_key},
                 [this](const Reply& reply) { greeting_ = reply.body; });
}

void Uplink::follow_enrolment(Moment& moment, LinkStall failure) {
    const bool was_invitee = dials_as_ == DialAs::invitee;
    const auto* error = greeting_ ? std::get_if<ErrorResponse>(&*greeting_) : nullptr;
    const bool may_pass = error != nullptr && (is_retriable(error->status.code) || is_maybe_done(error->status.code));
    if (error != nullptr)
        failure = {may_pass ? "unreachable" : "invitation_refused", address() + " responds: " + error->status.message};
    if (!greeting_ && failure.reason == kUnknownKeyReason)
        failure = {"invitation_refused", address() +
                                             " knows neither the link's key nor its invitation, which may have been "
                                             "deleted; give the link a new one with `link create --replace`"};
    if (was_invitee && (error != nullptr || !greeting_)) {
        fail(moment.now_ms(), std::move(failure));
    } else {
        const std::optional<LinkStall> stall = stall_;
        close();
        stall_ = stall;
        redial_ms_ = moment.now_ms() + (was_invitee ? kMinRedialMs : 0);
    }
    dials_as_ = was_invitee ? DialAs::user : DialAs::invitee;
    moment.wake_at(redial_ms_);
}

void Uplink::on_hello(const Reply& reply) {
    if (!is_ready_) round_trip_ms_ = (reply.now_ms - dialled_ms_) / kRoundTripsToGreeting;
    // An error shows that a ready connection lives; the other requests report it.
    if (!is_ready_ || reply.error() == nullptr) greeting_ = reply.body;
}

static bool is_before_release_0_4(std::string_view software) {
    return software.starts_with("sedge 0.1.") || software.starts_with("sedge 0.2.") ||
           software.starts_with("sedge 0.3.");
}

std::optional<LinkStall> Uplink::check_far_side(const std::string& own_mesh) const {
    const auto* hello = greeting_ ? std::get_if<HelloResponse>(&*greeting_) : nullptr;
    if (const auto* error = greeting_ ? std::get_if<ErrorResponse>(&*greeting_) : nullptr)
        return LinkStall{std::string(to_string(error->status.code)), address() + " responds: " + error->status.message};
    if (hello == nullptr || hello->mesh_id.empty() || (is_ready_ && hello->mesh_id != far_mesh_))
        return LinkStall{"unreachable", "the node at " + address() + " has not joined its mesh yet"};
    const auto is_printable = [](char each) { return each > ' ' && each <= '~'; };
    if (hello->mesh_id.size() > limits::kMaxMeshIdBytes || !std::ranges::all_of(hello->mesh_id, is_printable))
        return LinkStall{"not_sedge", address() + " responds with an invalid mesh id"};
    if (hello->mesh_id == own_mesh) {
        return LinkStall{"own_mesh", address() + " is a node of this mesh; a link needs the address of another mesh"};
    }
    if (is_before_release_0_4(hello->software)) {
        return LinkStall{"remote_too_old", "the node at " + address() + " runs " +
                                               std::string(excerpt(hello->software)) +
                                               ", and a link needs release 0.4; upgrade the far mesh"};
    }
    return std::nullopt;
}

void Uplink::send(Moment& moment, std::uint64_t oversize_bytes) {
    if (!socket_) return;
    if (is_ready_ && !hello_.is_pending() && moment.has_reached(life_ms_ + keep_alive_of(link_, tuning_)))
        hello_.start(HelloRequest{}, [this](const Reply& reply) { on_hello(reply); });
    while (channel_.has_request()) {
        EncodedRequest encoded = channel_.take_request();
        const auto decoded = decode_request(encoded.header);
        const auto* request = std::get_if<Request>(&decoded);
        const bool is_piece = request != nullptr && std::holds_alternative<ProduceRequest>(request->body);
        if (request != nullptr) {
            const auto* fetch = std::get_if<FetchManyRequest>(&request->body);
            const auto* watch = std::get_if<WatchTopicsRequest>(&request->body);
            due_ms_[request->correlation_id] = moment.now_ms() + (fetch != nullptr   ? fetch->max_wait_ms
                                                                  : watch != nullptr ? watch->max_wait_ms
                                                                                     : 0);
        }
        packs_&& is_piece ? socket_->send_packed(std::move(encoded)) : socket_->send(std::move(encoded));
    }
    if (socket_->poll(moment)) moment.wake_at(moment.now_ms());
    watch_silence(moment, oversize_bytes);
}

bool Uplink::awaits_response(std::uint64_t now_ms) const {
    return std::ranges::any_of(due_ms_, [now_ms](const auto& each) { return each.second <= now_ms; });
}

bool Uplink::is_throttled(std::uint64_t now_ms) const {
    const std::uint64_t until_ms = is_ready_ ? socket_->throttled_until_ms() : 0;
    return until_ms != 0 && now_ms < until_ms + tuning_.silence_ms;
}

void Uplink::watch_silence(Moment& moment, std::uint64_t oversize_bytes) {
    const std::uint64_t now_ms = moment.now_ms();
    std::uint64_t first_due_ms = kNeverMs;
    for (const auto& [id, due_ms] : due_ms_) first_due_ms = std::min(first_due_ms, due_ms);
    if (!moment.has_reached(first_due_ms)) return;
    if (now_ms >= socket_check_ms_) {
        socket_check_ms_ = now_ms + std::min(kSocketCheckMs, tuning_.silence_ms / 4);
        const std::uint64_t moved = socket_->bytes_moved();
        if (std::exchange(bytes_moved_, moved) != moved) life_ms_ = now_ms;
    }
    moment.wake_at(socket_check_ms_);
    // A proxy or a tunnel acknowledges a large record at once and passes it on slowly, which looks like silence.
    const std::uint64_t longest_ms = tuning_.silence_ms + oversize_bytes * 1000 / kSlowestLineBytesPerSecond;
    const std::uint64_t limit_ms = std::min(tuning_.silence_ms * silence_factor_, longest_ms);
    if (now_ms < std::max(life_ms_, first_due_ms) + limit_ms || is_throttled(now_ms)) return;
    if (limit_ms < longest_ms) silence_factor_ = std::min(4 * silence_factor_, kMaxSilenceFactor);
    const std::string what = is_ready_ ? " has fallen silent" : " does not respond";
    fail(now_ms, {"unreachable", address() + what + "; the line or the far side is down"});
    moment.wake_at(now_ms);  // the link has to cancel its requests
}

void Uplink::fail(std::uint64_t now_ms, LinkStall stall) {
    stall.since_ms = stall_ ? stall_->since_ms : now_ms;
    const std::uint64_t longest_ms =
        stall.reason == "unreachable" ? tuning_.max_redial_ms : longest_pause_ms(tuning_, stall.reason);
    const bool is_rejected = longest_ms > tuning_.max_retry_ms;
    if (!stall_) rejected_ms_ = kNeverMs;
    if (is_rejected) rejected_ms_ = std::min(rejected_ms_, now_ms);
    const std::uint64_t pause_ms =
        std::min(std::max((now_ms - (is_rejected ? rejected_ms_ : stall.since_ms)) / 2, kMinRedialMs), longest_ms);
    // A mesh hangs up only when a node stops, and then another address may serve at once.
    if (is_ready_ && remote_kind_of(link_) != RemoteKind::sedge) flapping_.on_end(now_ms - dialled_ms_);
    if (socket_->was_testing()) flapping_.reset();
    close();
    stall_ = std::move(stall);
    redial_ms_ = std::max(now_ms + std::max(pause_ms, flapping_.pause_ms()),
                          dialled_ms_ + remote_profile(link_.remote.profile).connect_pause_ms);
    ++attempt_;
}

void Uplink::close() {
    socket_.reset();
    hello_.cancel();
    greeting_.reset();
    due_ms_.clear();
    is_ready_ = false;
    stall_.reset();
    redial_ms_ = 0;
}

}  // namespace sedge::gateway::link
