dynakv_library(dynakv_sim
    SOURCES
        support/sim_cluster.h support/sim_cluster.cpp support/sim_storage.cpp support/sim_checks.cpp support/sim_network.cpp support/sim_questions.h
        support/random_clients.h support/random_clients.cpp support/random_faults.h support/random_faults.cpp
        support/retiring_cluster.h support/split_cluster.h support/write_sessions.h support/write_sessions.cpp
        support/faulty_run.h support/serial_order.h support/serial_order.cpp
        support/transaction_bench.h support/clients.h support/clients.cpp support/troubled_run.h support/troubled_run.cpp
        support/paged_clients.h support/paged_clients.cpp
        support/transaction_clients.h support/transaction_clients.cpp
        support/node_store.h support/real_store.h support/real_store.cpp support/real_wire.h support/real_wire.cpp
    LINK dynakv_map_records dynakv_cluster dynakv_redis dynakv_storage dynakv_updates dynakv_sim_disk Qt6::Test)

dynakv_tests(sim_tests
    TESTS
        faults/tst_availability faults/tst_overload faults/tst_random_faults faults/tst_slow_clusters
        faults/tst_slow_members faults/tst_two_faults faults/tst_wrong_clocks
        membership/tst_cluster_sim membership/tst_common_list membership/tst_false_downs membership/tst_forget
        membership/tst_founding membership/tst_joining_node membership/tst_large_cluster membership/tst_leave
        membership/tst_lone_accuser membership/tst_monitors membership/tst_names membership/tst_new_addresses
        membership/tst_replaced_nodes membership/tst_revocations membership/tst_single_nodes
        membership/tst_feature_levels
        placement/tst_copies placement/tst_full_members placement/tst_move_steps placement/tst_moves
        placement/tst_partitions placement/tst_capacity placement/tst_caches
        repair/tst_missed_writes repair/tst_purge repair/tst_purge_faults repair/tst_repair repair/tst_retiring
        repair/tst_retiring_faults repair/tst_returns repair/tst_sick_members repair/tst_truncated_files
        repair/tst_early_purge
        requests/tst_backup_pages requests/tst_conditional_writes requests/tst_fenced_reads requests/tst_history
        requests/tst_homes requests/tst_later_writes requests/tst_leases requests/tst_linearizable
        requests/tst_plain_reads requests/tst_quorum_reads requests/tst_renewed_keys requests/tst_stand_ins
        requests/tst_joined_attempts requests/tst_pages requests/tst_prefix_deletions requests/tst_snapshots
        requests/tst_serializable requests/tst_transactions requests/tst_updates
    LINK dynakv_sim
    LABELS sim
    TIMEOUT 1800)
# These take longest. ctest starts them first, so they use the processors while other tests wait for real nodes.
set_tests_properties(tst_availability tst_monitors tst_moves PROPERTIES COST 3000)
# ctest starts these after the tests that mostly wait, but before the short ones.
set_tests_properties(tst_copies tst_false_downs tst_large_cluster tst_lone_accuser tst_partitions tst_purge_faults
    tst_random_faults tst_two_faults PROPERTIES COST 500)
if(DYNAKV_SANITIZE)
    set_property(TEST tst_linearizable APPEND PROPERTY ENVIRONMENT DYNAKV_SIM_SEEDS=25)
    set_property(TEST tst_false_downs APPEND PROPERTY ENVIRONMENT DYNAKV_SIM_NODES=25)
    set_property(TEST tst_random_faults APPEND PROPERTY ENVIRONMENT DYNAKV_SIM_SEEDS=25)
    set_property(TEST tst_moves tst_names tst_purge_faults tst_retiring_faults tst_serializable tst_pages
        APPEND PROPERTY ENVIRONMENT DYNAKV_SIM_SEEDS=10)
    set_property(TEST tst_availability APPEND PROPERTY ENVIRONMENT DYNAKV_SIM_SEEDS=5)
endif()
dynakv_slow_tests(ALWAYS tst_false_downs tst_large_cluster tst_lone_accuser tst_capacity tst_two_faults
    tst_availability tst_monitors tst_moves tst_purge_faults)
