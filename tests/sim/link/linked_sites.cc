#include "tests/sim/link/linked_sites.h"

#include <utility>

#include "node/core/links/link_board.h"
#include "tests/sim/violation.h"

namespace sedge::sim {
namespace {

constexpr std::uint64_t kCallTimeoutUs = 1'500'000, kAskWithinUs = 60'000'000;

}  // namespace

// A socket still uses its line and the far site when it is closed.
LinkedSites::~LinkedSites() {
    for (auto& [name, place] : places_) {
        place.hosts.clear();
        place.rivals.clear();
    }
}

Site& LinkedSites::add(const std::string& name, std::size_t nodes, const MeshBackup* image, Site::Keys keys) {
    Place& place = places_[name];
    place.line = std::make_unique<Line>(time_, bug_);
    place.hosts.resize(nodes);
    place.rivals.resize(nodes);
    Site::Hooks hooks;
    hooks.on_start = [this, &place](std::size_t node) { place.hosts[node] = make_host(place, node); };
    hooks.on_end = [&place](std::size_t node) { place.hosts[node] = place.rivals[node] = nullptr; };
    hooks.after_turn = [this, &place](std::size_t node) {
        ledger_.observe(place.site->mesh_id(), place.site->node(node));
        place.hosts[node]->follow_board();
    };
    place.site = std::make_unique<Site>(time_, name, nodes, std::move(hooks));
    if (keys == Site::Keys::yes) place.site->use_keys();
    for (std::size_t i = 0; i < nodes; ++i) {
        place.site->node(i).forgets_cursors = bug_ == LinkBug::forget_cursors;
        if (image != nullptr) place.site->node(i).put_back(*image);
        place.site->start(i);
    }
    return *place.site;
}

std::shared_ptr<RunnerHost> LinkedSites::make_host(Place& place, std::size_t node) {
    const auto find_site = [this](const std::string& name) -> Site& { return *places_.at(name).site; };
    return std::make_shared<RunnerHost>(
        RunnerHost::Surroundings{time_, *place.site, *place.line, find_site, tuning_, bug_, make_far_world}, node);
}

void LinkedSites::add_rival(Site& site, std::size_t node, std::uint64_t duration_us) {
    Place& place = places_.at(site.name());
    if (!site.node(node).running() || place.rivals[node]) return;
    std::vector<LinkDefinition> links;
    for (std::size_t i = 0; i < site.size() && links.empty(); ++i) {
        if (!site.node(i).running()) continue;
        for (const node::AssignedLink& each : site.node(i).broker().links().assigned())
            links.push_back(each.definition);
    }
    if (links.empty()) return;
    time_.note(site.name() + " has a second runner");
    time_.mark("second runners");
    place.rivals[node] = make_host(place, node);
    place.rivals[node]->run_as_rival(links);
    time_.later(duration_us, [&place, node] { place.rivals[node] = nullptr; });
}

// --- Clients ---

void LinkedSites::call(Site& site, const RequestBody& request, Handler handler, Buffer body) {
    const auto node = static_cast<std::size_t>(time_.random.below(site.size()));
    if (!site.node(node).running()) return time_.later(20'000, [handler] { handler(nullptr); });
    const auto pending = std::make_shared<Handler>(std::move(handler));
    const auto finish = [pending](const ResponseBody* response) {
        if (*pending) std::exchange(*pending, nullptr)(response);
    };
    const std::string connection =
        site.connect(node, [finish, kind = request.index()](const Buffer& header, const Buffer&) {
            const auto response = decode_response(header, kind);
            finish(response.ok() ? &response->body : nullptr);
        });
    Buffer header;
    encode_request(1, request, header);
    site.send(node, site.node(node).nonce(), connection, std::move(header), std::move(body));
    time_.later(kCallTimeoutUs, [&site, connection, finish] {
        site.disconnect(connection);
        finish(nullptr);
    });
}

ResponseBody LinkedSites::ask(Site& site, const RequestBody& request, const Buffer& body) {
    std::string cause = "no response";
    for (const std::uint64_t end_us = time_.clock.now_us() + kAskWithinUs; time_.clock.now_us() < end_us;
         pass(50'000)) {
        std::optional<ResponseBody> result;
        bool is_over = false;
        const auto on_response = [&](const ResponseBody* response) {
            is_over = true;
            if (response != nullptr) result = *response;
        };
        call(site, request, on_response, body);
        while (!is_over) step();
        if (!result) continue;
        const auto* error = std::get_if<ErrorResponse>(&*result);
        if (error == nullptr || error->status.code == ErrorCode::topic_exists) return *result;
        cause = error->status.message;
    }
    violated(std::string(api_name(request)) + " at " + site.name() + " keeps failing: " + cause);
}

// --- Time ---

void LinkedSites::step() {
    std::uint64_t next_us = time_.events.next_us();
    Site* site = nullptr;
    std::size_t node = 0;
    for (auto& [name, place] : places_) {
        const auto due = place.site->next_node(next_us);
        if (!due) continue;
        site = place.site.get();
        node = *due;
    }
    time_.clock.advance_to(next_us);
    site != nullptr ? site->turn(node) : time_.events.take().second();
}

void LinkedSites::pass(std::uint64_t duration_us) {
    bool is_over = false;
    time_.later(duration_us, [&is_over] { is_over = true; });
    while (!is_over) step();
}

bool LinkedSites::until(const std::function<bool()>& condition, std::uint64_t limit_us, std::uint64_t every_us) {
    for (const std::uint64_t end_us = time_.clock.now_us() + limit_us; !condition(); pass(every_us))
        if (time_.clock.now_us() >= end_us) return false;
    return true;
}

}  // namespace sedge::sim
