// One connection and its session, from CONNECT until the session is stored as offline or has ended. Pure.
//
//   connecting -> logging_in -> claiming -> burying -> resuming -> online -> closing -> storing -> retired
//
// `claiming` takes the session from its last holder, at any node. `burying` publishes that holder's will if it is due,
// so that the will precedes all messages of the new connection. CONNACK leaves when the new state is stored.
//
// While the mesh cannot store, a clean session goes online before its claim is stored, and is provisional until then.
//
// A session whose node has died, whose will is due or which has expired is finished by the same steps, without a
// connection: it goes from `claiming` to `closing`.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "node/gateway/mqtt/client/publish_intake.h"
#include "node/gateway/mqtt/client/session_claim.h"
#include "node/gateway/mqtt/client/session_delivery.h"

namespace sedge::gateway::mqtt {

class SessionOwner {
  public:
    // The session has nothing more to do, and should be destroyed after its advance() has returned.
    virtual void on_retired(TaskNumber session) = 0;

  protected:
    ~SessionOwner() = default;
};

class ClientSession final : public LeaseHolder, private PacketHandler {
  public:
    ClientSession(SessionServices& services, SessionOwner& owner, ConnectionNumber connection);
    // Finishes the stored session `id`.
    ClientSession(SessionServices& services, SessionOwner& owner, std::string id);
    ~ClientSession() override;

    const ClientWire& wire() const { return core_.wire; }
    void ask_for_turn() { core_.wire.account_input(); }
    // Its client id if it is connected and keeps falling behind; otherwise empty.
    std::string_view id_if_slow() const {
        const bool is_slow = core_.wire.has_socket() && core_.lease && delivery_ && delivery_->is_falling_behind();
        return is_slow ? core_.client_id() : std::string_view();
    }

    void on_bytes(ByteView bytes);
    void on_login(const MqttLogin& login);
    void on_sent(std::size_t bytes);
    void on_peer_gone();
    void on_tick();
    // Until then on_tick() has nothing to do, unless the session has an event.
    std::uint64_t next_tick_ms() const;
    void close(Reason reason);
    // Frees its input at once, too.
    void evict(std::string_view cause);

  private:
    enum class Phase : std::uint8_t {
        connecting,
        logging_in,
        claiming,
        burying,
        resuming,
        online,
        closing,
        storing,
        retired,
    };
    // What only the phases before `online` need, and a provisional session.
    struct Opening {
        std::optional<ConnectRequest> request{};
        std::optional<SessionClaim> claim{};
        bool is_session_present = false;
        bool is_provisional = false;
    };

    void advance() override;
    StoredSession snapshot() override;
    std::optional<SessionDelta> delta() override;
    void on_staged_done(PacketId id, Reason reason) override;
    void redirect(StagedMessage& message, MappedTopic& topic) override;
    bool gives_up_staged() override;
    bool on_contender(TaskNumber contender, std::uint64_t arrived_ms) override;
    bool takes_packets() override;
    Handling on_packet(const Packet& packet) override;

    void on_connect(const Connect& connect);
    void on_disconnect(const Disconnect& disconnect);
    void on_acknowledgement(const Packet& packet);
    SessionDelivery& delivery();

    bool is_contended() const { return contended_ms_ != kNeverMs; }
    bool must_yield() const;
    void step();
    void claim();
    void note_ousted_nodes();
    void confirm_claim();
    void end_provisional(const std::optional<StoredSession>& former);
    void inherit(StoredSession state);
    void bury();
    void resume();
    void serve();
    void begin_closing();
    bool close_provisional();
    void finish_closing();
    SessionTerms stored_terms() const;
    void note_closed(std::uint64_t ago_ms);
    std::uint64_t absence_ms(std::uint64_t returned_ms) const;
    bool publish_will();
    void retire();

    SessionOwner& owner_;
    SessionCore core_;
    PublishIntake intake_;
    std::unique_ptr<SessionDelivery> delivery_;  // only with subscriptions or messages in flight
    std::unique_ptr<Opening> opening_;
    std::uint64_t deadline_ms_;              // to get online, or to yield to a contender
    std::uint64_t contended_ms_ = kNeverMs;  // when the first contender's CONNECT arrived
    std::uint64_t will_user_ = FairShares::kNoUser;
    std::uint32_t will_bytes_ = 0;
    WindowSize window_;
    Phase phase_;
    bool is_bridge_ = false;
    bool is_will_staged_ = false;
    bool leaves_unstored_ = false;
    bool has_ousted_other_node_ = false;
};

}  // namespace sedge::gateway::mqtt
