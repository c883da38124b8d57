#include "tests/sim/link/runner_host.h"

#include <algorithm>
#include <utility>

#include "node/core/links/link_board.h"

namespace sedge::sim {

RunnerHost::RunnerHost(Surroundings around, std::size_t node)
    : around_(std::move(around)), node_(node), runner_(channel_, *this, around_.tuning) {
    connection_ = around_.site.connect(
        node, [this](Buffer header, Buffer body) { on_local_response(std::move(header), std::move(body)); });
}

RunnerHost::~RunnerHost() { around_.site.disconnect(connection_); }

void RunnerHost::follow_board() {
    node::LinkBoard& board = around_.site.node(node_).broker().links();
    if (board.version() == version_) return;
    const bool is_first = std::exchange(version_, board.version()) == 0;
    std::vector<LinkDefinition> links;
    for (const node::AssignedLink& each : board.assigned()) links.push_back(each.definition);
    for (LinkDefinition& each : links) {
        if (around_.bug == LinkBug::forget_starts) each.memory.push_starts.reset();
    }
    if (node_ != 0 && !links.empty()) around_.time.mark("links that fail over");
    around_.time.note(around_.site.name() + "/n" + std::to_string(node_ + 1) + " runs " + std::to_string(links.size()) +
                      " links");
    runner_.set_links(links);
    wake_at(0);
    if (is_first) report();
}

void RunnerHost::run_as_rival(const std::vector<LinkDefinition>& links) {
    runner_.set_links(links);
    wake_at(0);
}

std::vector<LinkStatus> RunnerHost::status() const {
    return runner_.status(around_.time.clock.now_ms(), around_.time.clock.wall_ms());
}

std::unique_ptr<gateway::link::FarSocket> RunnerHost::dial(const LinkDefinition& /*link*/, const std::string& address,
                                                           gateway::link::DialAs /*who*/) {
    const std::size_t colon = address.find(':');
    const auto far_node = static_cast<std::size_t>(std::stoul(address.substr(colon + 1)) - 1);
    return around_.line.dial(around_.find_site(address.substr(0, colon)), far_node, [this] { wake_at(0); });
}

std::unique_ptr<gateway::link::FarSystem> RunnerHost::far_system(const gateway::link::FarContext& context) {
    std::vector<std::string> dropped_filters;
    for (const node::AssignedLink& each : around_.site.node(node_).broker().links().assigned()) {
        if (each.definition.id == context.link.id) dropped_filters = each.dropped_filters;
    }
    return make_far_system(context, around_.make_world([this] { wake_at(0); }, std::move(dropped_filters)));
}

void RunnerHost::on_local_response(Buffer header, Buffer body) {
    plant_in_response(around_.bug, header, body);
    std::vector<SharedBytes> frames;
    if (!body.empty()) frames.push_back(SharedBytes::take(std::move(body)));
    channel_.on_response(around_.time.clock.now_ms(), header, std::move(frames));
    wake_at(0);
}

void RunnerHost::wake_at(std::uint64_t time_us) {
    time_us = std::max(time_us, around_.time.clock.now_us() + 10);
    if (time_us >= wake_us_) return;
    wake_us_ = time_us;
    around_.time.events.schedule(time_us, [alive = weak_from_this(), time_us] {
        const auto host = alive.lock();
        if (host && host->wake_us_ == time_us) host->poll();
    });
}

void RunnerHost::poll() {
    ++polls_;
    wake_us_ = kNever;
    most_buffered_bytes_ = std::max(most_buffered_bytes_, runner_.buffered_bytes());
    const std::uint64_t next_ms = runner_.poll(around_.time.clock.now_ms());
    if (next_ms < kNever / 1000) wake_at(next_ms * 1000);
    while (channel_.has_request()) {
        gateway::EncodedRequest request = channel_.take_request();
        plant_in_request(around_.bug, request.header, request.body);
        around_.site.send(node_, around_.site.node(node_).nonce(), connection_, std::move(request.header),
                          std::move(request.body));
    }
}

void RunnerHost::report() {
    for (LinkStatus& each : status()) {
        if (each.stall) around_.time.note(around_.site.name() + " is stalled: " + each.stall->message);
        for (LinkTopicStatus& topic : each.topics)
            for (LinkPartitionStatus& partition : topic.partitions)
                if (around_.bug == LinkBug::release_early) partition.sent = partition.end;
        around_.site.node(node_).on_stream([reported = std::move(each)](node::Broker& broker, node::Now now) {
            broker.links().report(now, reported);
        });
    }
    const std::vector<LossReport> losses = runner_.take_losses(around_.time.clock.now_ms());
    if (!losses.empty() && around_.bug != LinkBug::hide_losses) {
        around_.site.node(node_).on_stream(
            [losses](node::Broker& broker, node::Now now) { broker.links().report_losses(now, losses); });
    }
    around_.time.later(around_.tuning.survey_ms * 1000, [alive = weak_from_this()] {
        if (const auto host = alive.lock()) host->report();
    });
}

}  // namespace sedge::sim
