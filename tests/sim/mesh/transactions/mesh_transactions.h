// The transactions of a simulated mesh: their topics and clients, the faults that aim at them, and the final audit.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "node/core/peer/peer_envelope.h"
#include "tests/sim/mesh/transactions/committed_reader.h"
#include "tests/sim/mesh/transactions/transaction_observer.h"
#include "tests/sim/mesh/transactions/transaction_operator.h"

namespace sedge::sim {

class MeshTransactions {
  public:
    struct World {
        const std::vector<std::unique_ptr<MeshNode>>& nodes;
        ClientWorld& clients;
        // Runs the action after that delay, unless the faults have ended by then.
        std::function<void(std::uint64_t delay_us, std::function<void()>)> later;
        // Kills the node and restarts it later. False if no fault may happen now.
        std::function<bool(std::size_t node)> kill;
    };

    MeshTransactions(const MeshOptions& options, World world);

    const std::vector<MeshTopic>& topics() const { return topics_; }
    // The caller owns the clients, and keeps them until is_audited().
    std::vector<std::unique_ptr<MeshClient>> make_clients();

    // --- Events of the world. They throw Violation. ---
    void on_written(std::size_t node, const node::JournalEntry& entry);
    void on_stored(const node::JournalEntry& entry) { observer_.on_stored(entry); }
    void after_turn(std::size_t node);
    // Returns the request that the node gets.
    Buffer on_request(std::size_t to, const std::string& client, Buffer request);
    // False if the network must not deliver the message twice.
    bool on_peer_message(std::size_t to, node::PeerKind kind, const Frames& frames);

    // Advances the audit that follows the faults. Call it whenever the mesh is otherwise healthy.
    bool is_audited(std::string& why);

  private:
    enum class Audit : std::uint8_t { settling, reading, offsets };
    // The coordinator dies after so many further turns.
    struct Countdown {
        std::size_t node = 0;
        std::uint64_t turns = 0;
        bool has_marker = false;
    };

    bool is_settled(std::string& why) const;
    void send_markers_early(std::size_t from, const node::Completion& commit) const;
    Buffer with_newest_epoch(const Request& request, EndTransactionRequest end);

    const MeshOptions& options_;
    World world_;
    Random random_;
    std::vector<MeshTopic> topics_;
    TransactionLedger ledger_;
    TransactionObserver observer_;
    std::vector<CommittedReader*> readers_;
    TransactionOperator* operator_ = nullptr;
    Audit audit_ = Audit::settling;
    std::optional<Countdown> countdown_;
    std::uint64_t deaths_ = 0;
    std::map<std::string, std::uint32_t> newest_epochs_;  // by id; for a planted bug
};

}  // namespace sedge::sim
