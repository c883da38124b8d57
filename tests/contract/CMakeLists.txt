# One suite of promises for each part that exists twice: the real one, and the simulator's.
add_library(journal_contract STATIC journal_contract.cc)
target_link_libraries(journal_contract PUBLIC sedge_options sedge_core)

function(sedge_contract_test name)
    add_executable(contract_${name} ${name}_test.cc)
    target_link_libraries(contract_${name} PRIVATE journal_contract Catch2::Catch2WithMain ${ARGN})
    sedge_test(NAME contract.${name} COMMAND contract_${name})
    set_tests_properties(contract.${name} PROPERTIES TIMEOUT 600 LABELS "contract")
endfunction()

sedge_contract_test(journal_lmdb sedge_io)
sedge_contract_test(journal_large_pages sedge_io)
sedge_contract_test(journal_sim sedge_core)
target_sources(contract_journal_sim PRIVATE ../sim/sim_journal.cc ../sim/sim_disk.cc)
