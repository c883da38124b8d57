# The deterministic simulator: the node's core with simulated time, network, disk and clients.
find_package(Threads REQUIRED)
file(GLOB sources CONFIGURE_DEPENDS *.cc)
add_executable(sedge-sim ${sources})
target_compile_options(sedge-sim PRIVATE ${SEDGE_SIMULATED_OPTIONS})
target_link_libraries(sedge-sim PRIVATE sedge_options sedge_core Threads::Threads)

sedge_test(NAME sim.seeds COMMAND sedge-sim --seeds 2000 --jobs 2)
sedge_test(NAME sim.long COMMAND sedge-sim --seeds 60 --from 50000 --steps 40000 --jobs 2)
sedge_test(NAME sim.determinism COMMAND sedge-sim --repeat --seeds 20)
# What a failing seed tells to type.
sedge_test(NAME sim.replay COMMAND sedge-sim --seed 1 --steps 3000 --verbose)
# With linger, a refusal overtakes the acknowledgement of an earlier batch at every try.
sedge_test(NAME sim.overtaken_acknowledgement COMMAND sedge-sim --seed 16726 --steps 3000)
sedge_test(NAME sim.planted_bugs COMMAND sedge-sim --prove --seeds 400)
# For builds with sanitizers, which are ten times slower.
sedge_test(NAME sim.small COMMAND sedge-sim --seeds 200)
set_tests_properties(sim.small PROPERTIES TIMEOUT 900 LABELS "sim-small")
set_tests_properties(sim.seeds sim.long PROPERTIES PROCESSORS 2)
set_tests_properties(sim.seeds sim.long sim.determinism sim.replay sim.overtaken_acknowledgement sim.planted_bugs PROPERTIES TIMEOUT 900 LABELS "sim")

# Meshes of several nodes.
file(GLOB_RECURSE mesh_sources CONFIGURE_DEPENDS mesh/*.cc)
list(FILTER mesh_sources EXCLUDE REGEX "mesh_main.cc$")
add_library(sedge_mesh_world STATIC ${mesh_sources})
target_compile_options(sedge_mesh_world PRIVATE ${SEDGE_SIMULATED_OPTIONS})
target_link_libraries(sedge_mesh_world PUBLIC sedge_options sedge_core)
add_executable(sedge-mesh-sim mesh/mesh_main.cc)
target_link_libraries(sedge-mesh-sim PRIVATE sedge_mesh_world Threads::Threads)
sedge_test(NAME sim.mesh COMMAND sedge-mesh-sim --seeds 300 --jobs 2 --marks)
sedge_test(NAME sim.mesh_long COMMAND sedge-mesh-sim --seeds 100 --from 50000 --ms 20000 --jobs 2)
sedge_test(NAME sim.mesh_determinism COMMAND sedge-mesh-sim --repeat --seeds 5)
sedge_test(NAME sim.mesh_planted_bugs COMMAND sedge-mesh-sim --prove --seeds 2000)
sedge_test(NAME sim.mesh_small COMMAND sedge-mesh-sim --seeds 20)
set_tests_properties(sim.mesh_small PROPERTIES TIMEOUT 900 LABELS "sim-small")
set_tests_properties(sim.mesh sim.mesh_long PROPERTIES PROCESSORS 2)
set_tests_properties(sim.mesh sim.mesh_long sim.mesh_determinism sim.mesh_planted_bugs PROPERTIES TIMEOUT 1500 LABELS "sim")

# Faults that the project promises to survive, by their numbers: worlds that lean towards one of them, and fail unless it has happened.
foreach(fault 02_isr_of_one 03_power_beside_paused 04_empty_disk 05_forgotten_promises 06_voters_change 07_fail_twice 08_damage_last
              09_lossy_stream 10_paused_leader 13_late_transactions 14_coordinator_dies 15_retries 16_read_new_leader
              16_transactions_new_leader 17_rebalance 18_three_ways)
    string(REGEX REPLACE "^[0-9]+_" "" scenario ${fault})
    set(seeds 40)
    if(scenario STREQUAL "damage_last")
        set(seeds 300)  # a replica that has what is given up is rare
    endif()
    sedge_test(NAME sim.fault_${fault} COMMAND sedge-mesh-sim --scenario ${scenario} --seeds ${seeds})
    set_tests_properties(sim.fault_${fault} PROPERTIES TIMEOUT 600 LABELS "sim" COST ${seeds})
endforeach()

# One disk that loses synced writes, and one clock that is a year off.
sedge_test(NAME sim.fault_01_lying_disk COMMAND sedge-mesh-sim --scenario lying_disk --seeds 60)
sedge_test(NAME sim.wrong_clock COMMAND sedge-mesh-sim --scenario wrong_clock --seeds 30)
# Replicas that are damaged in different places.
sedge_test(NAME sim.rot COMMAND sedge-mesh-sim --scenario rot --seeds 40)
# A damaged acceptor copies a vote that was never chosen.
sedge_test(NAME sim.copied_vote COMMAND sedge-mesh-sim --seed 11417)
# Partitions that go quiet between faults.
sedge_test(NAME sim.idle COMMAND sedge-mesh-sim --scenario idle --seeds 60)
set_tests_properties(sim.idle sim.fault_01_lying_disk sim.wrong_clock sim.rot sim.copied_vote PROPERTIES TIMEOUT 600 LABELS "sim")

# The stream port fails, and the two lanes of replication overtake each other.
foreach(scenario blocked_stream overtaking)
    sedge_test(NAME sim.${scenario} COMMAND sedge-mesh-sim --scenario ${scenario} --seeds 30)
    set_tests_properties(sim.${scenario} PROPERTIES TIMEOUT 600 LABELS "sim")
endforeach()

# Long lossy links, and a wide topic on slow nodes.
sedge_test(NAME sim.long_links COMMAND sedge-mesh-sim --scenario long_links --seeds 12)
sedge_test(NAME sim.wide_topic COMMAND sedge-mesh-sim --scenario wide_topic --seeds 2)
set_tests_properties(sim.long_links sim.wide_topic PROPERTIES TIMEOUT 600 LABELS "sim")

# Backups put back, and copies beside their originals.
sedge_test(NAME sim.old_disks COMMAND sedge-mesh-sim --scenario old_disks --seeds 40)
set_tests_properties(sim.old_disks PROPERTIES TIMEOUT 600 LABELS "sim")

# Groups whose members are fenced.
foreach(scenario static_members classic_members)
    sedge_test(NAME sim.${scenario} COMMAND sedge-mesh-sim --scenario ${scenario} --seeds 20)
    set_tests_properties(sim.${scenario} PROPERTIES TIMEOUT 600 LABELS "sim")
endforeach()

# Transactions under all faults.
sedge_test(NAME sim.transactions COMMAND sedge-mesh-sim --scenario transactions --seeds 30)
set_tests_properties(sim.transactions PROPERTIES TIMEOUT 600 LABELS "sim")

# Partitions that move.
sedge_test(NAME sim.moves COMMAND sedge-mesh-sim --scenario moves --seeds 160)
sedge_test(NAME sim.moving_groups COMMAND sedge-mesh-sim --scenario moving_groups --seeds 10)
sedge_test(NAME sim.restored_coordinator COMMAND sedge-mesh-sim --scenario restored_coordinator --seeds 30)
sedge_test(NAME sim.broken_paths COMMAND sedge-mesh-sim --scenario broken_paths --seeds 60)
sedge_test(NAME sim.restored_sole COMMAND sedge-mesh-sim --scenario restored_sole --seeds 300)
sedge_test(NAME sim.restored_only_voter COMMAND sedge-mesh-sim --scenario restored_sole --seed 240)
sedge_test(NAME sim.damaged_moves COMMAND sedge-mesh-sim --scenario damaged_moves --seeds 40)
sedge_test(NAME sim.growing COMMAND sedge-mesh-sim --scenario growing --seeds 15)
set_tests_properties(sim.moves sim.moving_groups sim.restored_coordinator sim.broken_paths sim.restored_sole sim.restored_only_voter sim.damaged_moves sim.growing PROPERTIES TIMEOUT 600 LABELS "sim")
# Deleted topics are forgotten, and a quorum is forced.
sedge_test(NAME sim.forgetting COMMAND sedge-mesh-sim --scenario forgetting --seeds 40)
sedge_test(NAME sim.force_quorum COMMAND sedge-mesh-sim --scenario force_quorum --seeds 100)
set_tests_properties(sim.forgetting sim.force_quorum PROPERTIES TIMEOUT 600 LABELS "sim")

# Disk budgets and purges.
sedge_test(NAME sim.budget COMMAND sedge-mesh-sim --scenario budget --seeds 30)
sedge_test(NAME sim.full_tables COMMAND sedge-mesh-sim --scenario full_tables --seeds 120)
set_tests_properties(sim.budget sim.full_tables PROPERTIES TIMEOUT 600 LABELS "sim")

# Compacted topics.
sedge_test(NAME sim.compaction COMMAND sedge-mesh-sim --scenario compaction --seeds 30)
set_tests_properties(sim.compaction PROPERTIES TIMEOUT 600 LABELS "sim")

# Gets and conditional writes are linearizable.
sedge_test(NAME sim.keys COMMAND sedge-mesh-sim --scenario keys --seeds 30)
set_tests_properties(sim.keys PROPERTIES TIMEOUT 600 LABELS "sim")

# Skipped offsets, and appends at named offsets.
sedge_test(NAME sim.restore COMMAND sedge-mesh-sim --scenario restore --seeds 30)
set_tests_properties(sim.restore PROPERTIES TIMEOUT 600 LABELS "sim")

sedge_test(NAME sim.many_partitions COMMAND sedge-mesh-sim --scenario many_partitions --seeds 20)
set_tests_properties(sim.many_partitions PROPERTIES TIMEOUT 600 LABELS "sim")

# Users, keys and permissions.
sedge_test(NAME sim.users COMMAND sedge-mesh-sim --scenario users --seeds 30)
set_tests_properties(sim.users PROPERTIES TIMEOUT 600 LABELS "sim")

# Nodes are drained, removed, replaced and rebuilt.
sedge_test(NAME sim.retirements COMMAND sedge-mesh-sim --scenario retirements --seeds 40)
set_tests_properties(sim.retirements PROPERTIES TIMEOUT 600 LABELS "sim")

# Links between meshes. tests/unit/link uses the same world.
file(GLOB link_sources CONFIGURE_DEPENDS link/*.cc)
list(FILTER link_sources EXCLUDE REGEX "link_main.cc$")
add_library(sedge_link_world STATIC ${link_sources})
target_compile_options(sedge_link_world PRIVATE ${SEDGE_SIMULATED_OPTIONS})
target_link_libraries(sedge_link_world PUBLIC sedge_mesh_world sedge_gateway)
add_executable(sedge-link-sim link/link_main.cc)
target_link_libraries(sedge-link-sim PRIVATE sedge_link_world Threads::Threads)
sedge_test(NAME sim.links COMMAND sedge-link-sim --seeds 150 --marks)
sedge_test(NAME sim.links_determinism COMMAND sedge-link-sim --repeat --seeds 5)
sedge_test(NAME sim.links_planted_bugs COMMAND sedge-link-sim --prove --seeds 1000)
set_tests_properties(sim.links sim.links_determinism sim.links_planted_bugs PROPERTIES TIMEOUT 600 LABELS "sim")
sedge_test(NAME sim.links_small COMMAND sedge-link-sim --seeds 12)
set_tests_properties(sim.links_small PROPERTIES TIMEOUT 900 LABELS "sim-small")

# Three such meshes that write the same keys.
add_executable(sedge-settings-sim settings/settings_main.cc settings/settings_run.cc)
target_compile_options(sedge-settings-sim PRIVATE ${SEDGE_SIMULATED_OPTIONS})
target_link_libraries(sedge-settings-sim PRIVATE sedge_link_world Threads::Threads)
sedge_test(NAME sim.settings COMMAND sedge-settings-sim --seeds 300 --marks)
sedge_test(NAME sim.settings_planted_bugs COMMAND sedge-settings-sim --prove --seeds 100)
sedge_test(NAME sim.settings_long COMMAND sedge-settings-sim --seeds 3000 --jobs 2)
sedge_test(NAME sim.settings_early_compaction COMMAND sedge-settings-sim --seed 7301067)
sedge_test(NAME sim.settings_equal_ranks COMMAND sedge-settings-sim --seed 7202575)
sedge_test(NAME sim.settings_dialling_rounds COMMAND sedge-settings-sim --seed 6782)
set_tests_properties(sim.settings sim.settings_planted_bugs sim.settings_long sim.settings_equal_ranks
                     sim.settings_early_compaction sim.settings_dialling_rounds PROPERTIES TIMEOUT 1800 LABELS "sim")
set_tests_properties(sim.settings_long PROPERTIES PROCESSORS 2)
sedge_test(NAME sim.settings_small COMMAND sedge-settings-sim --seeds 20)
set_tests_properties(sim.settings_small PROPERTIES TIMEOUT 900 LABELS "sim-small")

# One such mesh with a link to a model of Kafka or of an MQTT broker.
file(GLOB far_sources CONFIGURE_DEPENDS far/*.cc)
add_executable(sedge-far-sim ${far_sources})
target_compile_options(sedge-far-sim PRIVATE ${SEDGE_SIMULATED_OPTIONS})
target_link_libraries(sedge-far-sim PRIVATE sedge_link_world Threads::Threads)
sedge_test(NAME sim.far COMMAND sedge-far-sim --seeds 300 --marks)
sedge_test(NAME sim.far_planted_bugs COMMAND sedge-far-sim --prove --seeds 600)
sedge_test(NAME sim.far_long COMMAND sedge-far-sim --seeds 2000 --jobs 2)
sedge_test(NAME sim.far_silent_connection COMMAND sedge-far-sim --seed 7206927)
sedge_test(NAME sim.far_false_gap COMMAND sedge-far-sim --seed 7102089)
sedge_test(NAME sim.far_emptied_while_idle COMMAND sedge-far-sim --seed 1419)
sedge_test(NAME sim.far_put_back_between_requests COMMAND sedge-far-sim --seed 631)
sedge_test(NAME sim.far_emptied_between_requests COMMAND sedge-far-sim --seed 1681)
sedge_test(NAME sim.far_loss_read_twice COMMAND sedge-far-sim --seed 7201)
sedge_test(NAME sim.far_forgotten_producer COMMAND sedge-far-sim --seed 18801)
set_tests_properties(sim.far sim.far_planted_bugs sim.far_long sim.far_false_gap sim.far_silent_connection sim.far_emptied_while_idle
                     sim.far_put_back_between_requests sim.far_emptied_between_requests sim.far_loss_read_twice sim.far_forgotten_producer
                     PROPERTIES TIMEOUT 1800 LABELS "sim")
set_tests_properties(sim.far_long PROPERTIES PROCESSORS 2)
sedge_test(NAME sim.far_small COMMAND sedge-far-sim --seeds 30)
set_tests_properties(sim.far_small PROPERTIES TIMEOUT 900 LABELS "sim-small")

# Last values in one such mesh, whose topic gains partitions.
add_executable(sedge-growth-sim growth/growth_main.cc growth/growth_run.cc)
target_compile_options(sedge-growth-sim PRIVATE ${SEDGE_SIMULATED_OPTIONS})
target_link_libraries(sedge-growth-sim PRIVATE sedge_link_world Threads::Threads)
sedge_test(NAME sim.growth COMMAND sedge-growth-sim --seeds 150 --marks)
sedge_test(NAME sim.growth_planted_bugs COMMAND sedge-growth-sim --prove --seeds 100)
set_tests_properties(sim.growth sim.growth_planted_bugs PROPERTIES TIMEOUT 600 LABELS "sim")

# A site with no option set, whose readers stay away while it grows, shrinks and fills up.
add_executable(sedge-defaults-sim defaults/defaults_main.cc defaults/defaults_run.cc)
target_compile_options(sedge-defaults-sim PRIVATE ${SEDGE_SIMULATED_OPTIONS})
target_link_libraries(sedge-defaults-sim PRIVATE sedge_link_world Threads::Threads)
sedge_test(NAME sim.defaults COMMAND sedge-defaults-sim --seeds 150 --marks)
sedge_test(NAME sim.defaults_planted_bugs COMMAND sedge-defaults-sim --prove --seeds 150)
sedge_test(NAME sim.defaults_gap_on_full_disk COMMAND sedge-defaults-sim --seed 1248)
set_tests_properties(sim.defaults sim.defaults_planted_bugs sim.defaults_gap_on_full_disk PROPERTIES TIMEOUT 600 LABELS "sim")

# Sites that enrol at one such mesh.
add_executable(sedge-invitations-sim invitations/invitations_main.cc invitations/invitations_run.cc)
target_compile_options(sedge-invitations-sim PRIVATE ${SEDGE_SIMULATED_OPTIONS})
target_link_libraries(sedge-invitations-sim PRIVATE sedge_link_world Threads::Threads)
sedge_test(NAME sim.invitations COMMAND sedge-invitations-sim --seeds 1000 --marks)
sedge_test(NAME sim.invitations_planted_bugs COMMAND sedge-invitations-sim --prove --seeds 200)
set_tests_properties(sim.invitations sim.invitations_planted_bugs PROPERTIES TIMEOUT 600 LABELS "sim")

# MQTT engines and devices on such a mesh. tests/unit/mqtt and a fuzzer use the same world.
file(GLOB mqtt_sources CONFIGURE_DEPENDS mqtt/*.cc)
list(FILTER mqtt_sources EXCLUDE REGEX "mqtt_main.cc$")
set(restore_folder ${PROJECT_SOURCE_DIR}/client/cli/backup)
add_library(sedge_mqtt_world STATIC ${mqtt_sources} ${restore_folder}/seam_restore.cc ${restore_folder}/sessions_restore.cc)
target_compile_options(sedge_mqtt_world PRIVATE ${SEDGE_SIMULATED_OPTIONS})
target_link_libraries(sedge_mqtt_world PUBLIC sedge_link_world)
add_executable(sedge-mqtt-sim mqtt/mqtt_main.cc)
target_link_libraries(sedge-mqtt-sim PRIVATE sedge_mqtt_world Threads::Threads)
sedge_test(NAME sim.mqtt COMMAND sedge-mqtt-sim --seeds 150 --marks)
sedge_test(NAME sim.mqtt_determinism COMMAND sedge-mqtt-sim --repeat --seeds 5)
sedge_test(NAME sim.mqtt_planted_bugs COMMAND sedge-mqtt-sim --prove --seeds 300)
sedge_test(NAME sim.mqtt_lost_delivery COMMAND sedge-mqtt-sim --seed 7100054)
sedge_test(NAME sim.mqtt_relayed_twice COMMAND sedge-mqtt-sim --seed 9500307)
set_tests_properties(sim.mqtt sim.mqtt_determinism sim.mqtt_planted_bugs sim.mqtt_lost_delivery sim.mqtt_relayed_twice
                     PROPERTIES TIMEOUT 1200 LABELS "sim")
foreach(bug cursor_beyond_feed=9603126 lost_second_fetch=9603261 copy_without_place=9604018 copy_in_outage=9700389
            unread_seam=10002586 missing_stable_end=10010471 bound_at_seam=10029071 skipped_without_place=10050315
            seam_during_cut=10063406 unattached_at_seam=10066066 rule_before_seam=10124070
            copy_before_load=22020911 lost_fetch_before_audit=23003542 stale_copies_in_outage=25007258
            overtaken_connect=26016058 replaced_leader_at_seam=26026225 slow_backlog=27010457
            lost_sync=27023046 copy_behind_horizon=7573 copy_without_record=9119)
    string(REPLACE "=" ";" bug ${bug})
    list(POP_FRONT bug name seed)
    sedge_test(NAME sim.mqtt_${name} COMMAND sedge-mqtt-sim --seed ${seed})
    set_tests_properties(sim.mqtt_${name} PROPERTIES TIMEOUT 120 LABELS "sim")
endforeach()
sedge_test(NAME sim.mqtt_small COMMAND sedge-mqtt-sim --seeds 12)
set_tests_properties(sim.mqtt_small PROPERTIES TIMEOUT 900 LABELS "sim-small")

# The Kafka gateway and its clients on such a mesh.
file(GLOB kafka_sources CONFIGURE_DEPENDS kafka/*.cc)
add_executable(sedge-kafka-sim ${kafka_sources})
target_compile_options(sedge-kafka-sim PRIVATE ${SEDGE_SIMULATED_OPTIONS})
target_link_libraries(sedge-kafka-sim PRIVATE sedge_link_world Threads::Threads)
sedge_test(NAME sim.kafka COMMAND sedge-kafka-sim --seeds 100 --marks)
sedge_test(NAME sim.kafka_determinism COMMAND sedge-kafka-sim --repeat --seeds 5)
sedge_test(NAME sim.kafka_planted_bugs COMMAND sedge-kafka-sim --prove --seeds 300)
sedge_test(NAME sim.kafka_revoked_twice COMMAND sedge-kafka-sim --seed 581)
set_tests_properties(sim.kafka sim.kafka_revoked_twice sim.kafka_determinism sim.kafka_planted_bugs PROPERTIES TIMEOUT 600 LABELS "sim")
sedge_test(NAME sim.kafka_small COMMAND sedge-kafka-sim --seeds 8)
set_tests_properties(sim.kafka_small PROPERTIES TIMEOUT 900 LABELS "sim-small")

# `sedge ship` on a simulated directory.
file(GLOB ship_sources CONFIGURE_DEPENDS ship/*.cc)
add_executable(sedge-ship-sim ${ship_sources})
target_compile_options(sedge-ship-sim PRIVATE ${SEDGE_SIMULATED_OPTIONS})
target_link_libraries(sedge-ship-sim PRIVATE sedge_cli_parts PkgConfig::zlib Threads::Threads)
sedge_test(NAME sim.ship COMMAND sedge-ship-sim --seeds 1000 --marks)
sedge_test(NAME sim.ship_determinism COMMAND sedge-ship-sim --repeat --seeds 20)
sedge_test(NAME sim.ship_planted_bugs COMMAND sedge-ship-sim --prove --seeds 300)
set_tests_properties(sim.ship sim.ship_determinism sim.ship_planted_bugs PROPERTIES TIMEOUT 600 LABELS "sim")
sedge_test(NAME sim.ship_small COMMAND sedge-ship-sim --seeds 60)
set_tests_properties(sim.ship_small PROPERTIES TIMEOUT 900 LABELS "sim-small")

# These run in scripts/test --long.
set_property(TEST sim.mesh sim.mesh_long sim.mesh_planted_bugs sim.fault_08_damage_last sim.settings_long sim.far_long APPEND PROPERTY LABELS long)
