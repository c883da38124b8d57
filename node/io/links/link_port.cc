#include "node/io/links/link_port.h"

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "node/gateway/far_systems/far_systems.h"
#include "node/gateway/links/link_runner.h"
#include "node/io/links/link_socket.h"
#include "node/io/links/link_world.h"
#include "node/io/links/mesh_sealer.h"
#include "schema/support/next_multiple.h"

namespace sedge::node {
namespace {

constexpr std::uint64_t kLinkReportMs = 1'000;
// While a link connects or the first records move, its status is worth having sooner.
constexpr std::uint64_t kLinkQuickReportMs = 100;
constexpr int kPromptReports = 3;  // in a second
constexpr std::size_t kMostQuicklyReportedPartitions = 1'000;

std::optional<ClientKeys> client_keys_of(const AssignedLink& link) {
    const auto server = key_from_z85(link.definition.remote_mesh_key);
    const auto own = key_from_z85(link.definition.public_key);
    if (!server || !own || !link.secret_key) return std::nullopt;
    return ClientKeys{.own = {*own, *link.secret_key}, .server = *server};
}

std::optional<ClientKeys> invitee_keys_of(const AssignedLink& link) {
    const auto server = key_from_z85(link.definition.remote_mesh_key);
    const auto secret = key_from_z85(link.credentials.invitation_key);
    const auto own = secret ? MeshSealer({}).public_key_of(*secret) : std::nullopt;
    if (!server || !secret || !own) return std::nullopt;
    return ClientKeys{.own = {*own, *secret}, .server = *server};
}

}  // namespace

// The engine, with what its sockets share.
class LinkPort::Running final : private gateway::link::Dialer {
  public:
    Running(NetworkThread& network, Poller& poller, gateway::RequestChannel& channel,
            const std::atomic<std::uint64_t>& disk_free_bytes)
        : disk_free_bytes_(disk_free_bytes),
          shared_{network, context_, poller, inbound_, [this] { wake(); }},
          means_{poller, names_, shared_.on_news, meters_},
          runner_(channel, *this) {}

    void set_links(const std::vector<AssignedLink>& links) {
        std::vector<LinkDefinition> definitions;
        links_.clear();
        for (const AssignedLink& link : links) {
            definitions.push_back(link.definition);
            links_.emplace(link.definition.id, link);
        }
        runner_.set_links(definitions);
        std::erase_if(meters_, [this](const auto& each) { return !links_.contains(each.first); });
        next_report_ms_ = 0;
        wake();
    }

    void wake() { has_news_ = true; }
    std::uint64_t next_turn_ms() const { return has_news_ ? 0 : std::min(next_poll_ms_, next_report_ms_); }

    // The poll before each report also lets a socket notice that its host name has been resolved.
    void turn(Now now, const AgeClock& ages, LinkBoard& board) {
        age_clocks_ = {ages.wall_offset_ms == 0 ? 0 : now.monotonic_ms + ages.wall_offset_ms, ages.running_clock,
                       now.monotonic_ms + ages.running_offset_ms};
        if (now.monotonic_ms < next_turn_ms()) return;
        // The responses to the surveys of each second are reported without a wake-up of their own.
        if (std::exchange(has_news_, false) && reports_quickly_) {
            const bool is_prompt = prompt_reports_left_ > 0;
            prompt_reports_left_ -= is_prompt ? 1 : 0;
            next_report_ms_ = std::min(next_report_ms_, now.monotonic_ms + (is_prompt ? 0 : kLinkQuickReportMs));
        }
        next_poll_ms_ = runner_.poll(now.monotonic_ms);
        if (now.monotonic_ms >= next_report_ms_) report(now, board);
    }

  private:
    std::unique_ptr<gateway::link::FarSocket> dial(const LinkDefinition& definition, const std::string& address,
                                                   gateway::link::DialAs who) override {
        const AssignedLink& link = links_.at(definition.id);
        return std::make_unique<LinkSocket>(
            shared_, means_, link, address,
            who == gateway::link::DialAs::user ? client_keys_of(link) : invitee_keys_of(link));
    }

    std::unique_ptr<gateway::link::FarSystem> far_system(const gateway::link::FarContext& context) override {
        if (!worlds_) worlds_ = std::make_unique<LinkWorlds>(means_, age_clocks_);
        return make_far_system(context, worlds_->world_of(links_.at(context.link.id)));
    }

    SiteUsage usage(const LinkDefinition& link) override {
        const std::uint64_t free_bytes = disk_free_bytes_;
        return {.disk_free_bytes = free_bytes == UINT64_MAX ? 0 : free_bytes,
                .wire_bytes = meters_[link.id].total_bytes()};
    }

    void report(Now now, LinkBoard& board) {
        std::size_t partitions = 0;
        for (LinkStatus& status : runner_.status(now.monotonic_ms, now.wall_ms)) {
            for (const LinkTopicStatus& topic : status.topics) partitions += topic.partitions.size();
            WireMeter& meter = meters_[status.id];
            status.wire_bytes = meter.total_bytes();
            status.monthly_wire_bytes =
                meter.monthly_bytes(now.monotonic_ms, status.wire_bytes, links_.at(status.id).definition.every_ms);
            board.report(now, std::move(status));
        }
        board.report_losses(now, runner_.take_losses(now.monotonic_ms));
        reports_quickly_ = partitions <= kMostQuicklyReportedPartitions;
        if (std::exchange(reported_second_, now.monotonic_ms / kLinkReportMs) != now.monotonic_ms / kLinkReportMs)
            prompt_reports_left_ = kPromptReports;
        next_report_ms_ = next_multiple(now.monotonic_ms, kLinkReportMs);
    }

    const std::atomic<std::uint64_t>& disk_free_bytes_;
    zmq::context_t context_;
    ZmqInbound inbound_;
    PeerNames names_;
    std::map<std::uint64_t, WireMeter> meters_;
    const FarDealer::Shared shared_;
    const DialMeans means_;
    sedge::mqtt::Moment age_clocks_;
    std::map<std::uint64_t, AssignedLink> links_;  // by id
    std::unique_ptr<LinkWorlds> worlds_;           // null until a link leads to another system
    gateway::link::LinkRunner runner_;             // owns the sockets, so it comes last
    bool has_news_ = false;
    bool reports_quickly_ = true;
    std::uint64_t next_poll_ms_ = 0;
    std::uint64_t next_report_ms_ = 0, reported_second_ = 0;
    int prompt_reports_left_ = 0;
};

LinkPort::LinkPort(NetworkThread& network, LinkBoard& board, const std::atomic<std::uint64_t>& disk_free_bytes)
    : network_(network), board_(board), disk_free_bytes_(disk_free_bytes) {}

LinkPort::~LinkPort() = default;

void LinkPort::on_turn(Now now) {
    if (!is_stopping_ && board_.version() != version_) follow_board();
    if (!running_) return;
    poller_.dispatch();
    running_->turn(now, age_clock_, board_);
}

void LinkPort::follow_board() {
    version_ = board_.version();
    const std::vector<AssignedLink> links = board_.assigned();
    if (links.empty()) return running_.reset();
    if (!running_) running_ = std::make_unique<Running>(network_, poller_, channel_, disk_free_bytes_);
    running_->set_links(links);
}

std::uint64_t LinkPort::next_turn_ms() const {
    if (!is_stopping_ && board_.version() != version_) return 0;
    return running_ ? running_->next_turn_ms() : UINT64_MAX;
}

void LinkPort::begin_drain() {
    is_stopping_ = true;
    running_.reset();
}

bool LinkPort::receive(Request& request) {
    if (!channel_.has_request()) return false;
    message_.assign(channel_.take_request());
    request.from.id.assign(1, 'l');
    request.from.principal = {Principal::Kind::admin};  // a pull creates topics
    request.from.stamp.is_own_link = true;
    request.message = &message_;
    request.bytes = message_.size_bytes();
    return true;
}

bool LinkPort::send(Send&& response, std::uint64_t now_ms) {
    channel_.on_response(now_ms, response.header, std::move(response.body));
    if (running_) running_->wake();
    return false;
}

}  // namespace sedge::node
