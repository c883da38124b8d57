#include "tests/sim/mesh/transactions/mesh_transactions.h"

#include <algorithm>
#include <utility>

#include "node/core/groups/transactions/transaction_messages.h"
#include "node/core/log/catalogue.h"
#include "tests/sim/mesh/compaction/compaction_ledger.h"
#include "tests/sim/mesh/transactions/mesh_processor.h"

namespace sedge::sim {
namespace {

// The transactions draw their own random numbers, so the worlds without them stay as they are.
constexpr std::uint64_t kTransactionsSeed = 0x74786e;
// A commit takes fewer turns of its coordinator, from the decision to the last acknowledgement of a marker.
constexpr std::uint64_t kMostTurnsOfCommit = 24;

constexpr const char* kNativeId = "native";
constexpr const char* kKeptId = "kept";

// As with Kafka, a copy of such a request can hit the producer's next transaction. TCP makes no copies.
bool is_of_kept_epoch(ByteView header) {
    const auto decoded = decode_request(header);
    const auto* request = std::get_if<Request>(&decoded);
    if (request == nullptr) return false;
    const auto* end = std::get_if<EndTransactionRequest>(&request->body);
    return end != nullptr ? end->transactional_id == kKeptId
                          : std::holds_alternative<AddToTransactionRequest>(request->body);
}

}  // namespace

MeshTransactions::MeshTransactions(const MeshOptions& options, World world)
    : options_(options),
      world_(std::move(world)),
      random_(options.seed ^ kTransactionsSeed),
      observer_(*world_.clients.topics) {
    for (const std::string_view name : {kInputTopic, kOutputTopic}) {
        MeshTopic topic{std::string(name), kTransactionPartitions};
        topic.replicas =
            static_cast<std::uint32_t>(std::min<std::uint64_t>(world_.nodes.size(), random_.between(2, 3)));
        if (random_.one_in(5)) topic.replicas = 1;
        topic.min_insync = static_cast<std::uint32_t>(random_.between(1, topic.replicas));
        topic.compacts = random_.one_in(3);
        topic.tombstone_ms = kMeshTombstoneMs;
        topics_.push_back(std::move(topic));
    }
}

std::vector<std::unique_ptr<MeshClient>> MeshTransactions::make_clients() {
    std::vector<std::unique_ptr<MeshClient>> all;
    ClientWorld& world = world_.clients;
    auto admin = std::make_unique<TransactionOperator>(random_.fork(), world, ledger_, topics_);
    operator_ = admin.get();
    all.push_back(std::move(admin));
    // Two producers with one id take it from each other.
    for (const std::string id : {kNativeId, kKeptId}) {
        for (std::uint64_t n = random_.between(1, 2); n > 0; --n) {
            all.push_back(std::make_unique<TransactionalProducer>(id + std::to_string(n), random_.fork(), world,
                                                                  ledger_, id, id == kKeptId));
        }
    }
    for (std::uint64_t n = random_.between(1, 2); n > 0; --n) {
        all.push_back(std::make_unique<MeshProcessor>("processor" + std::to_string(n), random_.fork(), world, ledger_));
    }
    for (const MeshTopic& topic : topics_) {
        for (std::uint32_t partition = 0; partition < topic.partitions; ++partition) {
            auto reader = std::make_unique<CommittedReader>(
                "c" + topic.name + std::to_string(partition), random_.fork(), world, ledger_,
                TransactionLedger::Place{topic.name, partition}, options_.bug == MeshBug::serve_aborted);
            readers_.push_back(reader.get());
            all.push_back(std::move(reader));
        }
    }
    return all;
}

// --- The coordinator dies ---

void MeshTransactions::on_written(std::size_t node, const node::JournalEntry& entry) {
    observer_.on_written(entry);
    const bool kills = options_.scenario->kills_coordinators;
    if (node >= world_.nodes.size() || (!kills && options_.bug != MeshBug::mark_before_decision)) return;
    if (countdown_ && entry.type == node::EntryType::batch &&
        parse_batch_header(entry.payload.view())->marker == Marker::commit) {
        countdown_->has_marker = true;
    }
    const std::vector<node::Completion> commits = observer_.commits_in(entry);
    if (commits.empty()) return;
    const node::Partition& log = *world_.nodes[node]->broker().catalogue().find(kGroupsTopic)->partitions.front();
    if (log.is_replicated() && !log.is_leader()) return;
    if (options_.bug == MeshBug::mark_before_decision) send_markers_early(node, commits.back());
    if (kills && !countdown_ && random_.one_in(6))
        countdown_ = {node, (options_.seed + deaths_++) % kMostTurnsOfCommit};
}

void MeshTransactions::after_turn(std::size_t node) {
    observer_.after_turn(*world_.nodes[node]);
    if (!countdown_ || countdown_->node != node || countdown_->turns-- > 0) return;
    const bool has_marker = std::exchange(countdown_, std::nullopt)->has_marker;
    const node::Topic* topic = world_.nodes[node]->broker().catalogue().find(kGroupsTopic);
    const bool is_decided =
        topic != nullptr && topic->partitions.front()->high_watermark == topic->partitions.front()->end;
    if (!world_.kill(node)) return;
    world_.clients.mark(has_marker   ? "coordinators killed after a marker"
                        : is_decided ? "coordinators killed between the decision and its markers"
                                     : "coordinators killed before the decision was committed");
}

// --- Late messages ---

Buffer MeshTransactions::on_request(std::size_t to, const std::string& client, Buffer request) {
    const bool replays = options_.scenario->replays_transactions;
    if (!replays && options_.bug != MeshBug::unfenced_zombie) return request;
    const auto decoded = decode_request(request);
    const Request& sent = std::get<Request>(decoded);
    const auto* end = std::get_if<EndTransactionRequest>(&sent.body);
    if (end != nullptr && options_.bug == MeshBug::unfenced_zombie) return with_newest_epoch(sent, *end);
    const auto* produce = std::get_if<ProduceRequest>(&sent.body);
    const bool is_transactional = end != nullptr || (produce != nullptr && is_transaction_topic(produce->topic));
    if (replays && is_transactional && !is_of_kept_epoch(request) && random_.one_in(2)) {
        world_.later(random_.magnitude(1'000, 2'000'000), [this, to, client, request] {
            if (!world_.nodes[to]->running()) return;
            world_.clients.mark("requests of transactions replayed");
            world_.nodes[to]->on_client("late " + client, {request});
        });
    }
    return request;
}

bool MeshTransactions::on_peer_message(std::size_t to, node::PeerKind kind, const Frames& frames) {
    using enum node::PeerKind;
    if (kind == forward_request) return frames.size() < 2 || !is_of_kept_epoch(frames[1]);
    if (kind != open_transactions && kind != marker_orders && kind != marker_acks) return true;
    if (options_.scenario->replays_transactions && to < world_.nodes.size() && random_.one_in(2)) {
        world_.later(random_.magnitude(1'000, 2'000'000), [this, to, frames] {
            if (!world_.nodes[to]->running()) return;
            world_.clients.mark("markers and reports replayed");
            world_.nodes[to]->on_peer(frames);
        });
    }
    return true;
}

// --- Planted bugs ---

void MeshTransactions::send_markers_early(std::size_t from, const node::Completion& commit) const {
    node::MarkerOrders message;
    for (const auto& [name, indexes] : commit.partitions.by_topic()) {
        for (const PartitionIndex index : indexes) {
            message.orders.push_back({{world_.clients.topics->id_of(name).value(), index}, commit.marker, 0, true});
        }
    }
    const Buffer payload = node::encode_marker_orders(message);
    const std::string mesh_id(32, 'a');
    for (const auto& to : world_.nodes) {
        if (to == world_.nodes[from] || !to->running()) continue;
        Buffer frame;
        node::encode_peer_envelope(
            {node::kPeerVersion, mesh_id, node::NodeId{world_.nodes[from]->id()}, world_.nodes[from]->nonce(),
             node::NodeId{to->id()}, node::PeerKind::marker_orders, payload},
            frame);
        to->on_peer({std::move(frame)});
    }
}

// The coordinator takes a zombie for its successor, which has just begun.
Buffer MeshTransactions::with_newest_epoch(const Request& request, EndTransactionRequest end) {
    std::uint32_t& newest = newest_epochs_[std::string(end.transactional_id)];
    newest = std::max(newest, end.epoch);
    if (end.commit) end.epoch = newest;
    Buffer changed;
    encode_request(request.correlation_id, end, changed);
    return changed;
}

// --- The audit ---

bool MeshTransactions::is_settled(std::string& why) const {
    for (const auto& node : world_.nodes) {
        for (const MeshTopic& topic : topics_) {
            for (const auto& partition : node->broker().catalogue().find(topic.name)->partitions) {
                if (partition->open_transactions().empty()) continue;
                why = "a transaction stays open in " + topic.name + " on " + node->name();
                return false;
            }
        }
        for (const node::Metric& metric : node->broker().metrics()) {
            const bool counts =
                metric.name == "sedge_pending_markers" || metric.name == "sedge_unfinished_transactions";
            if (!counts || metric.value == 0) continue;
            why = node->name() + " has " + metric.name;
            return false;
        }
    }
    return true;
}

bool MeshTransactions::is_audited(std::string& why) {
    if (audit_ == Audit::offsets) return true;
    if (!is_settled(why)) return false;
    why = "the transactions are being audited";
    if (std::exchange(audit_, audit_ == Audit::settling ? Audit::reading : Audit::offsets) == Audit::reading) {
        operator_->check_groups({kNativeId, kKeptId, std::string(kProcessorsGroup)});
        return false;
    }
    for (CommittedReader* reader : readers_) {
        Offset end;
        for (const auto& node : world_.nodes) {
            const node::Topic& topic = *node->broker().catalogue().find(reader->place().first);
            end = std::max(end, topic.partitions[reader->place().second]->high_watermark);
        }
        reader->read_all(end.value);
    }
    return false;
}

}  // namespace sedge::sim
