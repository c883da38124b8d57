#include "tests/sim/link/route_run.h"

#include <algorithm>
#include <map>
#include <set>

#include "schema/keys/record_matcher.h"
#include "schema/topics/partitioner.h"
#include "tests/sim/violation.h"

namespace sedge::sim {
namespace {

constexpr std::uint64_t kRoutesSettleUs = 90'000'000, kRouteYearMs = 365ULL * 86'400'000;
constexpr std::string_view kRoutedTopic = "t";

class RouteRun {
  public:
    RouteRun(Timeline& time, LinkedSites& world)
        : time_(time),
          random_(time.random),
          world_(world),
          partitions_(static_cast<std::uint32_t>(random_.between(1, 2))) {}

    void run();

  private:
    using Place = std::pair<std::string, std::string>;  // a site and its topic
    struct Edge {
        Site *from = nullptr, *to = nullptr;
        LinkDefinition link;
        bool exists = false;
        std::size_t first = 0;  // of the records that it copies

        Site& owner() const { return link.push.empty() ? *to : *from; }
        Place target() const { return {to->name(), link_target_topic(link, kRoutedTopic, {})}; }
    };
    struct Written {
        std::string key;
        std::set<Place> homes;
    };

    Site& add_site(const std::string& name, const MeshBackup* image = nullptr);
    void draw_topology();
    Edge& add_edge(Site& from, Site& to) { return add_edge(from, to, !random_.one_in(3)); }
    Edge& add_edge(Site& from, Site& to, bool pushes);
    void draw_filter(Edge& edge);
    void draw_options(Edge& edge);
    void create(Edge& edge);
    void create_again(Edge& edge);
    void write();
    void operate();
    void put_back(Site& site);
    void settle();
    std::set<Place> places_of(std::size_t record) const;
    std::string lacking(const Edge& edge);

    Timeline& time_;
    Random& random_;
    LinkedSites& world_;
    const std::uint32_t partitions_;
    std::vector<Site*> writers_, receivers_;  // the latter write nothing
    std::deque<Edge> edges_;
    std::vector<Written> written_;
    std::uint64_t clock_behind_ms_ = 0;
};

void RouteRun::run() {
    world_.ledger().ignore();
    draw_topology();
    for (std::uint64_t steps = random_.between(8, 24); steps > 0; --steps) {
        write();
        operate();
        world_.pass(random_.magnitude(1'000, 500'000));
    }
    for (Edge& each : edges_) create(each);
    write();
    settle();
    time_.note("the links are idle");
    operate();
    settle();
}

// --- What is drawn ---

Site& RouteRun::add_site(const std::string& name, const MeshBackup* image) {
    Site& site = world_.add(name, 1, image);
    world_.line(site).reshape({random_.magnitude(30'000, 3'000'000), random_.magnitude(2'000, 200'000)});
    world_.ask(site, CreateTopicRequest{kRoutedTopic, partitions_, 1, {}});
    return site;
}

void RouteRun::draw_topology() {
    Site& site = *writers_.emplace_back(&add_site("edge"));
    Site& hub = *receivers_.emplace_back(&add_site("centre"));
    const std::uint64_t kind = random_.below(7);
    if (kind == 0) {
        time_.mark("sites from one image");
        if (random_.one_in(2)) write();
        const MeshBackup image = site.node(0).backup();
        writers_.push_back(&add_site("field", &image));
        for (Written& each : written_) each.homes.emplace("field", kRoutedTopic);
        for (Site* each : writers_) {
            draw_filter(add_edge(*each, hub));
            add_edge(hub, *each);
        }
    } else if (kind == 1) {
        time_.mark("two links to one hub");
        draw_options(add_edge(site, hub));
        draw_options(add_edge(site, hub));
        edges_.back().link.as = "{link}.{topic}";
    } else if (kind == 6) {
        time_.mark("a push and a pull of one topic");
        for (const bool pushes : {true, false}) draw_options(add_edge(site, hub, pushes));
    } else {
        time_.mark(kind == 2 ? "chains" : "two routes to one hub");
        Site& region = *receivers_.emplace_back(&add_site("district"));
        draw_options(add_edge(site, region));
        add_edge(region, hub);
        // Records that two different filters have chosen lose their names, and may arrive twice.
        if (random_.one_in(4))
            edges_.back().link.keys =
                edges_.front().link.keys.empty() ? std::vector<std::string>{"+/1"} : edges_.front().link.keys;
        if (kind != 2) draw_options(add_edge(site, hub));
    }
}

// Each mesh numbers its own links, so different links have equal names.
RouteRun::Edge& RouteRun::add_edge(Site& from, Site& to, bool pushes) {
    const auto has_same_owner = [&](const Edge& each) { return &each.owner() == (pushes ? &from : &to); };
    LinkDefinition link{"link" + std::to_string(std::ranges::count_if(edges_, has_same_owner)),
                        {(pushes ? to : from).name() + ":1"}};
    (pushes ? link.push : link.pull).assign(1, std::string(kRoutedTopic));
    link.keep_until_sent = pushes && random_.one_in(3);
    link.every_ms = time_.draw_every_ms();
    return edges_.emplace_back(Edge{&from, &to, link});
}

void RouteRun::draw_filter(Edge& edge) {
    if (random_.one_in(2)) edge.link.keys = {std::array{"alarm/#", "+/1", "temp/0"}.at(random_.index(3))};
}

void RouteRun::draw_options(Edge& edge) {
    draw_filter(edge);
    edge.link.from_end = !edge.link.push.empty() && random_.one_in(4);
}

// --- What happens ---

void RouteRun::create(Edge& edge) {
    if (edge.exists) return;
    edge.exists = true;
    edge.first = edge.link.from_end ? written_.size() : 0;
    time_.note(edge.from->name() + " gets a link to " + edge.to->name() + " from record " + std::to_string(edge.first) +
               " for " + (edge.link.keys.empty() ? "#" : edge.link.keys.front()));
    if (edge.first != 0) time_.mark("links from the end");
    world_.ask(edge.owner(), CreateLinkRequest{edge.link});
}

// With `from_end` it would begin elsewhere, should the target lose its cursor.
void RouteRun::create_again(Edge& edge) {
    if (!edge.exists || edge.link.from_end) return;
    time_.note(edge.from->name() + " gets its link to " + edge.to->name() + " again");
    time_.mark("links created again");
    world_.ask(edge.owner(), DeleteLinkRequest{edge.link.name});
    world_.ask(edge.owner(), CreateLinkRequest{edge.link});
}

void RouteRun::write() {
    Site& site = *writers_[random_.index(writers_.size())];
    std::map<PartitionIndex, BatchBuilder> batches;
    for (std::uint64_t left = random_.magnitude(1, 10); left > 0; --left) {
        const std::string key = (random_.one_in(2) ? "alarm/" : "temp/") + std::to_string(random_.below(3));
        batches[partition_of_key(as_bytes(key), partitions_)].add(
            time_.clock.wall_ms() - clock_behind_ms_, as_bytes(key), as_bytes(std::to_string(written_.size())));
        written_.push_back({key, {Place(site.name(), kRoutedTopic)}});
    }
    for (auto& [partition, batch] : batches) {
        ProduceRequest request;
        request.topic = kRoutedTopic;
        request.partition = partition;
        world_.ask(site, request, batch.finish());
    }
}

void RouteRun::operate() {
    Edge& edge = edges_[random_.index(edges_.size())];
    Site& end = random_.one_in(2) ? *edge.from : *edge.to;
    Site& receiver = *receivers_[random_.index(receivers_.size())];
    switch (random_.below(13)) {
        case 0: return world_.line(edge.owner()).go_down(random_.magnitude(100'000, 3'000'000));
        case 1: return world_.line(edge.owner()).reset_connections();
        case 2:
        case 3: end.end(0, random_.one_in(2)); return end.start(0);
        case 4: return void(clock_behind_ms_ = random_.below(2) * kRouteYearMs);
        case 5: return put_back(receiver);
        case 6:
            time_.note(receiver.name() + " gets a new topic");
            world_.ask(receiver, DeleteTopicRequest{kRoutedTopic});
            return void(world_.ask(receiver, CreateTopicRequest{kRoutedTopic, partitions_, 1, {}}));
        case 7:
            edge.link.compression = edge.link.compression == "lz4" ? "zstd" : "lz4";
            if (edge.exists) world_.ask(edge.owner(), CreateLinkRequest{.link = edge.link, .replace = true});
            return;
        case 8: return create_again(edge);
        default: return create(edge);
    }
}

void RouteRun::put_back(Site& site) {
    const MeshBackup image = site.node(0).backup();
    write();
    world_.pass(random_.magnitude(50'000, 1'500'000));
    site.end(0, true);
    time_.note(site.name() + " gets an older disk");
    site.node(0).put_back(image);
    site.start(0);
}

// --- The audit ---

void RouteRun::settle() {
    std::string why;
    const auto is_whole = [&] {
        return std::ranges::all_of(edges_, [&](const Edge& each) { return (why = lacking(each)).empty(); });
    };
    // A second copy may be on its way at the first look.
    for (int look = 0; look < 2; ++look) {
        world_.pass(1'000'000);
        if (!world_.until(is_whole, kRoutesSettleUs, 500'000)) violated("long after the last fault, " + why);
    }
}

std::set<RouteRun::Place> RouteRun::places_of(std::size_t record) const {
    std::set<Place> places = written_.at(record).homes;
    for (std::size_t hops = 0; hops < edges_.size(); ++hops) {
        for (const Edge& each : edges_) {
            if (places.contains(Place(each.from->name(), kRoutedTopic)) && record >= each.first &&
                KeyMatcher(each.link.keys).matches(as_bytes(written_[record].key)))
                places.insert(each.target());
        }
    }
    return places;
}

std::string RouteRun::lacking(const Edge& edge) {
    const LinkStatus status =
        std::get<ListLinksResponse>(world_.ask(edge.owner(), ListLinksRequest{edge.link.name})).links.at(0).status;
    const Place place = edge.target();
    const node::Topic* topic = edge.to->node(0).broker().catalogue().find(place.second);
    if (status.state != LinkState::caught_up || topic == nullptr)
        return "a link to " + place.first + " is not done: " + status.stall.value_or(LinkStall{}).message;

    std::set<std::size_t> arrived;
    std::map<std::tuple<std::string, std::set<Place>, std::ptrdiff_t>, std::size_t> last;
    const auto take = [&](Offset /*offset*/, const RecordView& stored) {
        const std::size_t record = std::stoul(std::string(as_text(stored.value.value_or(ByteView()))));
        const std::string text = place.first + " has record " + std::to_string(record);
        if (!places_of(record).contains(place)) violated(text + ", which no link may bring there");
        if (!arrived.insert(record).second) violated(text + " twice");
        // What precedes a link's start may follow its records, by another route.
        const auto starts = std::ranges::count_if(edges_, [record](const Edge& each) { return each.first > record; });
        if (std::exchange(last[{written_[record].key, written_[record].homes, starts}], record) > record)
            violated(text + " out of order");
        return true;
    };
    for (const auto& partition : topic->partitions) {
        for (const auto& [base, batch] : edge.to->node(0).disk().log(partition->id))
            require(for_each_record(batch.view(), take).ok(), "a stored batch can be read");
    }
    for (std::size_t record = 0; record < written_.size(); ++record) {
        if (!arrived.contains(record) && places_of(record).contains(place))
            return place.first + " lacks record " + std::to_string(record) + " of " + written_[record].key;
    }
    return {};
}

}  // namespace

void run_routes(Timeline& time, LinkedSites& world) { RouteRun(time, world).run(); }

}  // namespace sedge::sim
