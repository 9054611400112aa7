dynakv_library(dynakv_sim
    SOURCES
        sim_cluster.h sim_cluster.cpp sim_storage.cpp sim_checks.cpp sim_network.cpp sim_questions.h
        random_clients.h random_clients.cpp random_faults.h random_faults.cpp
        retiring_cluster.h split_cluster.h write_sessions.h write_sessions.cpp
        node_store.h real_store.h real_store.cpp real_wire.h real_wire.cpp
    LINK dynakv_map_records dynakv_cluster dynakv_storage dynakv_updates dynakv_sim_disk)

dynakv_tests(sim_tests
    TESTS
        tst_availability tst_backup_pages tst_cluster_sim tst_common_list tst_conditional_writes tst_copies
        tst_false_downs tst_fenced_reads tst_forget tst_founding tst_full_members tst_history tst_homes
        tst_joining_node
        tst_large_cluster tst_later_writes tst_leases tst_leave tst_linearizable tst_lone_accuser tst_missed_writes tst_monitors
        tst_move_steps tst_moves tst_names tst_new_addresses tst_overload tst_partitions tst_plain_reads tst_room
        tst_purge tst_purge_faults tst_quorum_reads tst_random_faults tst_renewed_keys tst_repair
        tst_replaced_nodes tst_retiring tst_retiring_faults
        tst_returns tst_revocations tst_single_nodes tst_slow_clusters tst_slow_members tst_stand_ins
        tst_truncated_files tst_two_faults tst_updates tst_wrong_clocks
    LINK dynakv_sim
    LABELS sim
    TIMEOUT 600)
# These take longest. ctest starts them after the tests that mostly wait, but before the short ones.
set(longest tst_false_downs tst_large_cluster tst_lone_accuser tst_moves tst_purge_faults tst_random_faults
    tst_two_faults)
set_tests_properties(${longest} PROPERTIES COST 500 TIMEOUT 1200)
if(DYNAKV_SANITIZE)
    set_property(TEST tst_linearizable APPEND PROPERTY ENVIRONMENT DYNAKV_SIM_SEEDS=25)
    set_property(TEST tst_false_downs APPEND PROPERTY ENVIRONMENT DYNAKV_SIM_NODES=25)
    set_property(TEST tst_random_faults APPEND PROPERTY ENVIRONMENT DYNAKV_SIM_SEEDS=25)
    set_property(TEST tst_moves tst_names tst_purge_faults tst_retiring_faults
        APPEND PROPERTY ENVIRONMENT DYNAKV_SIM_SEEDS=10)
    set_property(TEST tst_availability APPEND PROPERTY ENVIRONMENT DYNAKV_SIM_SEEDS=5)
endif()
dynakv_slow_tests(ALWAYS tst_false_downs tst_large_cluster tst_lone_accuser tst_room tst_two_faults)
