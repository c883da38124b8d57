#include "node/node.h"

#include <fcntl.h>

#include <utility>

#include "node/core/access/revocation_keeper.h"
#include "node/core/access/user_directory.h"
#include "node/core/links/link_board.h"
#include "node/core/log/compacted/compacted_copies.h"
#include "node/core/log/epoch_jump.h"
#include "node/core/membership/retirements.h"
#include "node/core/report/health_kinds.h"
#include "node/gateway/kafka/kafka_limits.h"
#include "node/io/advertised_peer.h"
#include "node/io/config/certificate_dates.h"
#include "node/io/config/data_place.h"
#include "node/io/connection_limits.h"
#include "node/io/discovery.h"
#include "node/io/http/http_listener.h"
#include "node/io/http/metrics_text.h"
#include "node/io/join.h"
#include "node/io/kafka/kafka_listener.h"
#include "node/io/links/link_port.h"
#include "node/io/links/mesh_sealer.h"
#include "node/io/mqtt/mqtt_listener.h"
#include "node/io/os/allocator.h"
#include "node/io/os/file.h"
#include "node/io/os/log.h"
#include "node/io/os/process.h"
#include "node/io/os/segment_size.h"
#include "node/io/own_host.h"
#include "node/io/plain_sockets/zmq_plain_port.h"
#include "node/io/security_report.h"
#include "node/io/shell_metrics.h"
#include "node/io/storage/segment/lmdb_check.h"
#include "node/io/storage/segment/segment_writer.h"
#include "node/io/storage/trusted_time_file.h"

namespace sedge::node {
namespace {

constexpr std::uint64_t kFullDiskBytes = 1U << 20;  // with less than this left, a failed write is put down to that

SecurityOptions security_options(const NodeConfig& config) {
    SecurityOptions security;
    security.has_keys = config.security.keys.has_value();
    security.allows_plain = config.security.allows_plain;
    security.has_previous_secret = config.security.previous_keys.has_value();
    security.admin_keys = config.admin_keys;
    for (const auto& keys : {config.security.keys, config.security.previous_keys}) {
        if (keys) security.mesh_keys.push_back(keys->public_key);
    }
    for (const HostPort& each : {config.listen, config.peer_address(), config.stream_address()}) {
        security.listens_beyond_loopback = security.listens_beyond_loopback || !is_loopback(each.host);
    }
    return security;
}

std::uint64_t segment_bytes_of(const NodeConfig& config) {
    return config.segment_bytes.value_or(segment_bytes_in(config.data_directory, config.broker.max_disk_bytes));
}

BrokerOptions broker_options(const NodeConfig& config, const NodeIdentity& identity, const HostPort& listening,
                             std::string peer_address) {
    BrokerOptions options = config.broker;
    options.node_name = identity.node_name;
    options.mesh_id = identity.mesh_id;
    options.node_id = NodeId{identity.node_id};
    options.starts = identity.starts;
    options.start_nonce = random_bits();
    options.machine_boot = machine_boot();
    options.founds = identity.founded;
    options.expected_nodes = config.bootstrap_expect;
    options.labels = config.labels;
    if (config.security.keys && !config.tls_files.client_ca.empty())
        options.labels.emplace_back(kClientCaLabel, "true");
    options.security = security_options(config);
    if (config.mqtt.is_on()) options.mqtt_file_rules = config.mqtt.engine.rules;
    for (const gateway::ZmqEntry& each : config.zmq_entries) {
        if (each.has_group() && !each.starts_at_end)
            options.zmq_file_groups.emplace_back(each.topic, group_of(each, options.node_name));
    }
    for (const HostPort& each : config.join) {
        options.join_addresses.push_back("tcp://" + to_string(port_above(each, kPeerPortDistance)));
    }
    options.peer_address = std::move(peer_address);
    options.advertised_address = "tcp://" + to_string(config.advertised(listening));
    options.random_seed = random_bits();
    // Releases 0.1 and 0.2 stored no epoch, and derived it in this way.
    constexpr std::uint64_t kReadable = 0xffff;
    const auto derived = static_cast<std::uint32_t>((identity.node_id & kReadable) + identity.starts);
    options.epoch = jump_epoch(Epoch{std::max(identity.epoch, derived)}, random_bits());
    options.segment_bytes = segment_bytes_of(config);
    options.journal_page_bytes = lmdb_page_bytes();
    options.memory_bytes = MemoryPlan::of(config.max_memory).bytes;
    return options;
}

// The broker rejects requests before these limits are reached. They catch what it cannot reject: endless small
// responses.
ReplyLedger::Limits reply_limits(const BrokerOptions& broker) {
    return {broker.max_reply_bytes_per_connection + broker.max_reply_bytes_per_connection / 2,
            broker.max_reply_bytes + broker.max_reply_bytes / 3, 64u << 10};
}

// What the journal must keep: everything else in it belongs to deleted topics or has expired.
std::vector<ReleaseRecords> live_partitions(const Broker& broker) {
    std::vector<ReleaseRecords> live;
    for (const auto& partition : broker.partitions()) {
        const bool has_moved_away = partition.placement > 0 && !partition.is_kept && partition.end == Offset{};
        live.push_back({partition.id, has_moved_away ? Offset{UINT64_MAX} : partition.start});
    }
    add_compacted_copies(broker.catalogue(), live);
    return live;
}

}  // namespace

Node::Node(NodeOptions options)
    : config_(std::move(options.config)), hooks_(std::move(options.hooks)), clock_(config_.trust_clock) {}

Node::~Node() { passwords_.stop(); }

// --- Starting ---

// In this order, a second daemon fails before it touches anything, and a taken port before the journal is read.
Status Node::open() {
    if (auto status = open_directory(); !status.ok()) return status;
    choose_own_host();
    if (auto status = open_ports(); !status.ok()) return status;
    const NodeIdentity& identity = directory_->identity();
    BrokerOptions broker = broker_options(
        config_, identity, client_address(),
        choose_peer_address(config_, client_address(), peer_address(), directory_->journal_path(), identity.node_id));
    broker.stream_address = choose_stream_address(config_, broker.peer_address, peer_address(), stream_->address());
    for (const auto& each : listeners_) each->add_labels(broker.labels);
    if (auto status = find_mesh(broker); !status.ok()) return status;
    if (auto status = open_journal(broker); !status.ok()) return status;
    // Last, so that a start that keeps failing uses up no epochs.
    if (auto status = directory_->store_epoch(broker.epoch.value); !status.ok()) return status;
    if (config_.discovery) discovery_ = std::make_unique<Discovery>(config_, broker);
    create_loop();
    return {};
}

Status Node::open_directory() {
    if (auto status = check_lmdb_layout(); !status.ok()) return status;
    if (auto status = check_outlasts_reboot(config_.data_directory); !status.ok()) {
        if (!config_.data_in_memory) return status;
        log_warning("data_in_memory",
                    {{"data", config_.data_directory},
                     {"hint", "the directory is on tmpfs or ramfs: all records are lost at a reboot or power cut"}});
    }
    auto directory = DataDirectory::open(config_.data_directory, config_.name);
    if (!directory.ok()) return directory.status();
    directory_ = std::make_unique<DataDirectory>(std::move(directory).value());
    trusted_time_ = std::make_unique<TrustedTimeFile>(config_.data_directory);
    set_latest_trusted_time(trusted_time_->wall_ms());
    if (const std::string& name = directory_->identity().node_name; name != config_.name) {
        log_info("name_kept", {{"name", name}, {"ignored", config_.name}});
    }
    return {};
}

void Node::choose_own_host() {
    if (!config_.needs_own_host()) return;
    const NodeId self{directory_->identity().node_id};
    const std::vector<Member> members = stored_members(directory_->journal_path(), self.value);
    has_peers_ = !config_.join.empty() || members.size() > 1;
    own_host_ = std::make_unique<OwnHost>(config_, members, self);
    config_.own_address = own_host_->address();
    log_info("advertising", {{"host", config_.own_address.empty() ? config_.name : config_.own_address},
                             {"hint", "if other machines do not reach this host, set --advertise"}});
}

// An address belongs to an incarnation. A single node is spared the restart, because its clients need no address from
// it.
void Node::restart_if_address_changed() {
    const std::string address = own_host_ && has_peers_ ? own_host_->better_address() : "";
    if (address.empty()) return;
    const std::lock_guard lock(loop_mutex_);
    if (is_stop_requested_.exchange(true)) return;
    log_warning("address_changed", {{"address", address}, {"hint", "the node restarts, and advertises this address"}});
    wants_restart_ = true;
    if (loop_) loop_->request_stop();
}

Status Node::open_ports() {
    const ConnectionLimits limits = reserve_connections(
        config_.max_connections, !config_.zmq_entries.empty(),
        config_.kafka.listen ? gateway::kafka_limits::kMaxConnections : 0, MqttListener::wanted_sockets(config_));
    transport_limits_.set_limits(limits);
    ClientListenerOptions client_options;
    client_options.listen = config_.listen;
    client_options.serves_loopback = config_.loopback;
    client_options.ipc_path = config_.ipc_listen;
    client_options.max_connections = limits.clients;
    client_options.replies = reply_limits(config_.broker);
    client_options.max_unfinished_bytes =
        std::min(client_options.max_unfinished_bytes, memory_.plan().unfinished_bytes());
    client_options.security = config_.security;
    client_options.admission = client_admission();
    auto clients = ClientListener::open(network_, client_options);
    if (!clients.ok()) return clients.status();
    clients_ = std::move(clients).value();

    PeerTransportOptions peer_options;
    peer_options.listen = config_.peer_address();
    peer_options.max_incoming = limits.peers;
    peer_options.security = config_.security;
    auto peers = PeerTransport::open(network_, peer_options);
    if (!peers.ok()) return peers.status();
    peers_ = std::move(peers).value();
    stream_ = std::make_unique<StreamTransport>(*peers_, config_.stream_address(), limits.subscribers);
    const SharedFiles files(limits.shared_files);
    if (auto status = open_plain_port(files); !status.ok()) return status;
    return open_listeners(limits, files);
}

Status Node::open_listeners(const ConnectionLimits& limits, const SharedFiles& files) {
    const ListenerSurroundings around{
        config_, directory_->identity().node_name, tls_, waker_, network_, quotas_, passwords_, memory_.pool()};
    Status status;
    const auto add = [&](Result<StreamListener::Handle> opened) {
        if (opened.ok()) return listeners_.push_back(std::move(opened).value());
        status = opened.status();
    };
    if (config_.kafka.listen) add(KafkaListener::open(around, limits.kafka));
    if (status.ok() && config_.mqtt.is_on()) add(MqttListener::open(around, limits.mqtt, files));
    if (status.ok() && config_.http) add(HttpListener::open(around, board_));
    return status;
}

std::string Node::listener_address(std::string_view name) const {
    for (const auto& each : listeners_) {
        if (const HostPort* address = each->address_of_socket(name)) return to_string(*address);
    }
    return "off";
}

Status Node::open_plain_port(const SharedFiles& files) {
    auto plain = ZmqPlainPort::open(network_, {config_, directory_->identity().node_name, files.leaving_some(),
                                               MessageLimit{segment_bytes_of(config_), memory_.plan().bytes}.bytes(),
                                               &quotas_, &memory_.socket_input(), &memory_.socket_output()});
    if (!plain.ok()) return plain.status();
    plain_ = std::move(plain).value();
    return {};
}

// The client port asks only from the event loop, when the broker exists.
Admission Node::client_admission() {
    Admission admission;
    admission.authenticate = [this](const CurveKey& key) -> std::optional<Identity> {
        const auto principal = broker_->authenticate(key);
        if (!principal) return std::nullopt;
        return Identity{*principal, std::string(broker_->users().name_of(*principal))};
    };
    admission.knows_all_keys = [this] { return broker_->knows_users(clock_.now()); };
    admission.quotas = &quotas_;
    return admission;
}

std::optional<UserQuotas::Profile> Node::quota_profile(const Principal& principal) const {
    if (principal.kind != Principal::Kind::user || !broker_->users().is_valid(principal)) return std::nullopt;
    return UserQuotas::Profile{std::string(broker_->users().name_of(principal)), broker_->users().quota_of(principal)};
}

// Only a node with keys has users, and with them quotas.
ClientPort* Node::pace_clients() {
    if (!config_.security.keys) return clients_.get();
    paced_clients_ = std::make_unique<FetchPacer>(
        *clients_, [this](const Principal& principal) { return quotas_.bytes_out(principal); });
    return paced_clients_.get();
}

// A node without a mesh joins one, or creates one if the bootstrap chooses it, or if it has no address to join and no
// mesh calls it.
Status Node::find_mesh(BrokerOptions& broker) {
    if (directory_->identity().mesh_id != kNoMesh) return {};
    JoinOptions join;
    if (config_.join.empty() && config_.bootstrap_expect == 0)
        join.caller = await_caller(*peers_, clock_, is_stop_requested_);
    if (is_stop_requested_) return {ErrorCode::shutting_down, "stopped while joining"};
    broker.founds = config_.join.empty() && join.caller.empty();
    broker.mesh_id = new_mesh_id();
    if (!broker.founds) {
        join.members = config_.join;
        join.bootstraps = config_.bootstrap_expect != 0;
        join.keep_waiting = [this] { restart_if_address_changed(); };
        join.start_nonce = broker.start_nonce;
        NodeFacts facts{broker.node_name,    broker.advertised_address,
                        broker.peer_address, broker.stream_address,
                        broker.software,     broker.labels,
                        broker.start_nonce,  {}};
        advertise_feature_level(facts, broker.feature_level);
        join.self = {broker.node_id, broker.starts << 32, MemberState::alive, std::move(facts)};
        auto answer = join_mesh(join, *peers_, clock_, is_stop_requested_);
        if (!answer.ok()) return answer.status();
        // A caller may have meant another node that had this address.
        const auto is_namesake = [&](const Member& each) { return each.facts.name == broker.node_name; };
        broker.founds =
            answer->mesh_id.empty() || (!join.caller.empty() && std::ranges::none_of(answer->members, is_namesake));
        if (!broker.founds) {
            broker.mesh_id = answer->mesh_id;
            broker.known_members = std::move(answer->members);
        }
    }
    log_info(broker.founds ? "founded" : "joined", {{"mesh", broker.mesh_id}});
    return directory_->adopt_mesh(broker.mesh_id, broker.founds);
}

Status Node::open_journal(const BrokerOptions& broker) {
    broker_ = std::make_unique<Broker>(broker);
    broker_->links().use_sealer(std::make_unique<MeshSealer>(config_.security));
    JournalOptions journal;
    journal.directory = directory_->journal_path();
    journal.node_id = broker.node_id.value;
    journal.segment_bytes = broker.segment_bytes;
    journal.read_threads = config_.read_threads;
    journal.cut_off_directory = config_.data_directory + "/cut-off";
    journal.cut_off_bytes = broker.cut_off_bytes;
    journal.data_directory = config_.data_directory;
    journal.max_disk_bytes = broker.max_disk_bytes;
    journal.drops_oldest = broker.drops_oldest_when_full;
    journal.wake = [this] { waker_.wake(); };
    journal.fatal = [this](const std::string& what) {
        // LMDB reports a write that a full disk has cut short as an I/O error.
        const auto free = free_bytes(File::open(config_.data_directory, O_RDONLY | O_DIRECTORY));
        const bool is_full = free && *free < kFullDiskBytes;
        log_error("storage_failed", {{"what", is_full ? "the disk is full (" + what + ")" : what},
                                     {"hint", std::string(is_full ? "free disk space" : "check the disk") +
                                                  "; the node starts again from what is safely stored"}});
        hooks_.fatal(NodeHooks::Fatal::storage_failed);
    };
    hooks_.recovering();
    auto opened = Journal::open(std::move(journal));
    if (!opened.ok()) return opened.status();
    journal_ = std::move(opened).value();
    const RecoverySink sink{
        [this](ByteView checkpoint) { return broker_->restore_checkpoint(checkpoint); },
        [this](const JournalEntry& entry, ByteView payload) { return broker_->restore_entry(entry, payload); },
        [this](const PartitionId& partition, Offset end) { broker_->restore_lost(partition, end); },
        [this] { broker_->restore_unknown_loss(); }};
    if (auto status = journal_->recover(sink); !status.ok()) return status;
    journal_->retain(live_partitions(*broker_));
    journal_->start();
    broker_->on_storage_problems(journal_->problems());
    broker_->on_synced(journal_->synced_to());
    broker_->start(clock_.now(), journal_->collect().room);
    return {};
}

void Node::create_loop() {
    EventLoopOptions options;
    // On one processor, a polling thread would only delay the thread that it waits for.
    if (config_.busy_poll && usable_processors() > 1) options.busy_poll = &network_.busy_poll();
    EventLoopHooks hooks;
    hooks.ready = [this] { on_ready(); };
    hooks.stopping = [this] {
        is_stopping_ = true;
        log_info("stopping");
        if (!wants_restart_) hooks_.stopping();
    };
    hooks.drained = [this](Now now) { report_losses(now); };
    hooks.housekeeping = [this](Now now) { housekeeping(now); };
    hooks.look_at_disk = [this] {
        const File directory = File::open(config_.data_directory, O_RDONLY | O_DIRECTORY);
        const std::optional<std::uint64_t> free = free_bytes(directory);
        const std::uint64_t promised = std::min(journal_->unreserved_bytes(), free.value_or(0));
        disk_used_bytes_ = used_bytes_beside(directory) + promised;
        disk_free_bytes_ = free.value_or(UINT64_MAX) - promised;
        certificates_.look_at_files();
        trusted_time_->store_if_due();
        restart_if_address_changed();
    };
    hooks.access_changed = [this] { quotas_.refresh(); };
    hooks.remark = [this](const Remark& remark) {
        // The others drop a removed node's messages, so it would call them dead.
        if (!is_removed_ || remark.is_last) log_remark(remark);
        if (remark.is_last) hooks_.fatal(NodeHooks::Fatal::broker_failed);
        if (remark.event != kRemovedEvent) return;
        is_removed_ = true;
        clients_->on_node_removed();
        request_stop();  // a clean stop ends with status 0, so a service manager does not start the node again
    };
    links_ = std::make_unique<LinkPort>(network_, broker_->links(), disk_free_bytes_);
    plain_->attach(*broker_);
    std::vector<ClientPort*> ports{pace_clients(), links_.get(), plain_.get()};
    for (const auto& each : listeners_) ports.push_back(each->attach(*broker_, directory_->identity().mesh_id));
    const std::lock_guard lock(loop_mutex_);
    loop_ = std::make_unique<EventLoop>(options, std::move(hooks), *broker_, *journal_, std::move(ports), waker_,
                                        clock_, peers_.get(), stream_.get());
    if (is_stop_requested_.load()) loop_->request_stop();
}

// --- Running ---

bool Node::run() {
    const bool is_clean = loop_->run();
    passwords_.stop();
    listeners_.clear();
    plain_->report_stop();
    plain_.reset();
    links_.reset();
    paced_clients_.reset();
    clients_.reset();
    stream_.reset();
    peers_.reset();
    if (!is_clean) {
        log_error("stopped", {{"clean", "false"}, {"reason", "writes did not end in time"}});
        return false;
    }
    journal_->close();
    log_info("stopped", {{"clean", "true"}});
    return true;
}

void Node::request_stop() {
    const std::lock_guard lock(loop_mutex_);
    is_stop_requested_.store(true);
    wants_restart_ = false;
    if (loop_) loop_->request_stop();
}

void Node::on_ready() {
    const std::string& name = directory_->identity().node_name;
    const std::string endpoint = "tcp://" + to_string(client_address());
    log_info("ready", {{"node", name},
                       {"clients", endpoint},
                       {"ipc", config_.ipc_listen.empty() ? "off" : "ipc://" + config_.ipc_listen},
                       {"http", listener_address("http")},
                       {"kafka", listener_address("kafka")},
                       {"mqtt", listener_address("mqtt")},
                       {"mqtt_ws", listener_address("mqtt_ws")},
                       {"data", config_.data_directory},
                       {"keys", config_.security.keys ? "on" : "off"}});
    for (const HealthProblem& note : broker_->notes()) {
        log_warning("note", {{"kind", note.kind}, {"subject", note.subject}, {"hint", note.message}});
    }
    hooks_.ready(name, endpoint);
}

void Node::housekeeping(Now now) {
    hooks_.progress(now);
    if (const std::uint64_t offset_ms = loop_->age_clock().wall_offset_ms; offset_ms != 0) {
        trusted_time_->on_trusted(now.monotonic_ms + offset_ms);
        set_latest_trusted_time(trusted_time_->wall_ms());
    }
    const auto clients = clients_->statistics();
    auto peers = peers_->statistics();
    stream_->count(peers);
    if (peers.messages_received > 0) has_peers_ = true;
    transport_limits_.update(clients, peers, now.monotonic_ms);
    quotas_.log_reached(now.monotonic_ms);
    journal_->recheck_problems();
    const std::uint64_t sampled_bytes = disk_free_bytes_;
    const auto disk_free_bytes = sampled_bytes == UINT64_MAX ? std::nullopt : std::optional(sampled_bytes);
    if (disk_free_bytes) broker_->on_free_space(*disk_free_bytes, disk_used_bytes_);
    report_key_mismatches();
    if (discovery_) {
        discovery_->poll(now, broker_->addresses());
        broker_->on_problems("discovery", discovery_->problems(directory_->identity().node_name));
    }
    plain_->report(now);
    report_limits(now, transport_limits_.uses(clients, peers));
    report_segment_wait(now);
    const Journal::Statistics journal = journal_->statistics();
    wear_.update({now.monotonic_ms, journal.bytes_written, journal.bytes_stored});
    broker_->on_problems("wear", wear_.problems(directory_->identity().node_name));
    broker_->on_problems("tls", certificates_.problems(now.wall_ms, directory_->identity().node_name));
    broker_->on_problems("memory", memory_.problems(now.monotonic_ms, directory_->identity().node_name));
    auto problems = broker_->health(now);
    problem_log_.update(problems);
    if (config_.http || broker_->wants_diagnostics()) {
        auto metrics = broker_->metrics();
        const auto more = shell_metrics(clients, peers, loop_->statistics(), journal);
        metrics.insert(metrics.end(), more.begin(), more.end());
        add_security_metrics({{"client", clients.incoming},
                              {"peer", peers.incoming},
                              {"stream", stream_->port_statistics()},
                              {"zmq", {{}, plain_->handshakes()}}},
                             metrics);
        plain_->add_metrics(metrics);
        quotas_.add_metrics(metrics);
        memory_.add_metrics(metrics);
        add_listener_metrics(now, metrics);
        add_operator_metrics(problems, disk_free_bytes, metrics);
        const bool keeps_series =
            config_.security.keys && config_.http_policy.monitoring != gateway::HttpPolicy::Monitoring::open;
        std::string text = keeps_series && !broker_->wants_diagnostics() ? std::string() : metrics_text(metrics);
        if (broker_->wants_diagnostics()) {
            if (auto files = diagnostics_.collect(text)) broker_->on_diagnostics(std::move(*files));
        }
        if (!keeps_series) metrics = std::vector<Metric>();
        std::string_view obstacle = broker_->obstacle(now);
        // The core cannot foresee every cause, such as a path that drops only large packets.
        if (obstacle.empty() &&
            std::ranges::count(problems, std::string(HealthKind("mqtt_not_stored")), &HealthProblem::kind) != 0)
            obstacle = "MQTT messages are not being stored";
        board_.publish(
            {now.monotonic_ms, std::move(text), std::move(problems), is_stopping_, std::move(metrics), obstacle});
    }
    memory_.trim_if_quiet(clients.bytes_received + clients.bytes_sent + peers.bytes_received + peers.bytes_sent,
                          now.monotonic_ms);
}

void Node::add_listener_metrics(Now now, std::vector<Metric>& metrics) const {
    std::uint64_t failed_handshakes = 0;
    for (const auto& each : listeners_) {
        each->add_metrics(metrics);
        failed_handshakes += each->failed_handshakes();
    }
    add_counter(metrics, "sedge_logins_refused_total", "Wrong users or passwords.", passwords_.refusals());
    add_counter(metrics, "sedge_tls_failed_handshakes_total", "TLS handshakes that failed.", failed_handshakes);
    certificates_.add_metrics(now.wall_ms, metrics);
}

void Node::report_limits(Now now, std::vector<LimitUse> uses) {
    plain_->add_limit_uses(uses);
    for (const auto& each : listeners_) each->add_limit_uses(uses);
    broker_->on_limit_uses(now, std::move(uses));
    std::vector<HealthProblem> problems;
    for (const auto& each : listeners_) each->add_problems(problems);
    broker_->on_problems("listeners", std::move(problems));
    report_losses(now);
}

void Node::report_losses(Now now) {
    for (const auto& each : listeners_) broker_->on_losses(now, each->take_losses());
}

void Node::report_segment_wait(Now now) {
    segment_wait_.update(now.monotonic_ms, !broker_->wants_input() && broker_->is_idle(), journal_->synced_to());
    broker_->on_problems("segments",
                         segment_wait_.problems(directory_->identity().node_name, config_.broker.replica_lag_ms));
}

void Node::report_key_mismatches() {
    std::vector<KeyMismatch> mismatches;
    for (const auto& peer : peers_->refusing_peers()) {
        mismatches.push_back({peer.node, key_mismatch_text(peer.address, peer.refusal)});
    }
    broker_->addresses().on_key_mismatches(std::move(mismatches));
}

}  // namespace sedge::node
