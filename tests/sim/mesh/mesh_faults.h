// Starts and ends the nodes of a simulated mesh, and draws its faults.
#pragma once

#include "tests/sim/mesh/mesh_state.h"

namespace sedge::sim {

class MeshLosses;
class MeshScaling;
class MeshWorld;

class MeshFaults {
  public:
    MeshFaults(MeshState& world, MeshLosses& losses, MeshScaling& scaling, MeshWorld& runner)
        : world_(world), losses_(losses), scaling_(scaling), runner_(runner) {}

    void schedule_fault();
    void start(std::size_t index);
    void end(std::size_t index, bool power_cut);
    void restart_later(std::size_t index, std::uint64_t most_us = 4'000'000);
    void crash(std::size_t victim);
    void stop_cleanly(std::size_t victim);
    void cut_power_of_all();
    void end_faults();
    void heal();
    void on_expelled(std::size_t index);
    void watch_stories(std::size_t index);
    std::optional<MeshLed> somebody_who_leads();

  private:
    void inject(Fault fault);
    void pause(std::size_t victim);
    void cut_links();
    void split_three_ways();
    void cut(const std::set<Link>& links, std::uint64_t duration_us);
    void lose_stream();
    void set_clock_apart(MeshNode& node);
    void set_clock_years_apart(MeshNode& node);
    void fill_disk(std::size_t victim);
    void change_voters();
    void start_double(std::size_t original);
    void lone_leader();
    void power_beside_paused(std::size_t victim);
    void forget_promise(std::size_t victim);
    void fail_twice();

    MeshState& world_;
    MeshLosses& losses_;
    MeshScaling& scaling_;
    MeshWorld& runner_;
    std::optional<std::uint64_t> copy_refused_us_;
};

}  // namespace sedge::sim
