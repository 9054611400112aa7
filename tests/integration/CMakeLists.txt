set(tests
    tst_backup_restore tst_batch_cluster tst_becoming_a_cluster tst_behind_proxies
    tst_client_histories tst_cluster_secret tst_counters tst_ctrl_c tst_curl tst_damaged_file tst_dead_nodes
    tst_everyday_tasks tst_fenced_node tst_growing_cluster tst_key_history
    tst_forgotten_node tst_full_disk tst_full_nodes tst_host_names tst_key_ranges tst_kill_loop
    tst_keys_of_others tst_load_balancer tst_locks tst_membership tst_names_in_commands
    tst_operations tst_other_nodes tst_protocol_versions tst_purge_cluster tst_quick_start tst_replaced_machine
    tst_replica_reads
    tst_standard_streams tst_start_errors tst_transfer tst_watch_and_edit tst_watch_cluster)
if(NOT DYNAKV_SANITIZE) # These take minutes, and the other tests cover the same code.
    list(APPEND tests tst_memory tst_namespaces tst_write_sessions)
    list(APPEND tests tst_system_limits) # Sanitizers need more address space than it allows.
    list(APPEND tests tst_corrected_clock) # Sanitizers do not work with a preloaded library.
endif()
qt_wrap_cpp(mocs naive_backend.h named_machines.h)
dynakv_tests(integration_tests
    TESTS ${tests}
    SOURCES
        curl_cases.h curl_cases.cpp
        fake_node_runs.h
        frame_relay.h frame_relay.cpp
        front_proxy.h front_proxy.cpp
        naive_backend.h naive_backend.cpp ${mocs}
        named_machines.h named_machines.cpp
        smuggling_cases.h smuggling_cases.cpp
        smuggling_judge.h smuggling_judge.cpp
        wire_client.h wire_client.cpp
    LINK dynakv_process_support dynakv_api_checks dynakv_fake_cluster dynakv_cluster
    LABELS integration
    TIMEOUT 300)
# They take long because they wait a lot, so start them first. Of these, the longest ones.
set_tests_properties(${tests} PROPERTIES COST 1000)
set_tests_properties(tst_behind_proxies tst_transfer PROPERTIES COST 2000)
if(NOT DYNAKV_SANITIZE)
    set_tests_properties(tst_memory tst_namespaces tst_write_sessions PROPERTIES COST 2000)
    set_tests_properties(tst_namespaces PROPERTIES TIMEOUT 900)
    dynakv_slow_tests(ALWAYS tst_memory tst_namespaces tst_write_sessions)
endif()
set_tests_properties(tst_behind_proxies tst_kill_loop tst_client_histories PROPERTIES TIMEOUT 900)
dynakv_slow_tests(ALWAYS tst_behind_proxies tst_host_names)

find_program(DYNAKV_PYTHON python3)
if(DYNAKV_PYTHON AND CMAKE_SYSTEM_NAME STREQUAL "Linux")
    add_test(NAME tst_web_pages COMMAND "${DYNAKV_PYTHON}" "${CMAKE_CURRENT_SOURCE_DIR}/tst_web_pages.py")
    set_tests_properties(tst_web_pages PROPERTIES
        LABELS integration TIMEOUT 600 SKIP_RETURN_CODE 77 ENVIRONMENT_MODIFICATION
        "PATH=path_list_prepend:$<TARGET_FILE_DIR:dynakvd>;PATH=path_list_prepend:$<TARGET_FILE_DIR:dynakv>")
endif()
