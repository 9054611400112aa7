set(tests
    commands/tst_backup_restore commands/tst_ctrl_c commands/tst_everyday_tasks commands/tst_locks
    commands/tst_names_in_commands commands/tst_operations commands/tst_other_nodes commands/tst_quick_start
    commands/tst_standard_streams commands/tst_start_errors commands/tst_transfer commands/tst_watch_and_edit
    faults/tst_client_histories faults/tst_damaged_file faults/tst_fenced_node faults/tst_full_disk
    faults/tst_doubtful_keys faults/tst_full_nodes faults/tst_kill_loop
    http/tst_behind_proxies http/tst_curl http/tst_load_balancer
    keys/tst_batch_cluster keys/tst_counters keys/tst_key_history keys/tst_key_ranges keys/tst_keys_of_others
    keys/tst_purge_cluster keys/tst_replica_reads keys/tst_watch_cluster
    membership/tst_becoming_a_cluster membership/tst_cluster_secret membership/tst_dead_nodes
    membership/tst_forgotten_node membership/tst_growing_cluster membership/tst_host_names
    membership/tst_membership membership/tst_protocol_versions membership/tst_replaced_machine)
if(NOT DYNAKV_SANITIZE) # These take minutes, and the other tests cover the same code.
    list(APPEND tests faults/tst_memory faults/tst_namespaces faults/tst_write_sessions)
    list(APPEND tests faults/tst_system_limits) # Sanitizers need more address space than it allows.
    list(APPEND tests faults/tst_corrected_clock) # Sanitizers do not work with a preloaded library.
endif()
qt_wrap_cpp(mocs http/naive_backend.h support/named_machines.h)
dynakv_tests(integration_tests
    TESTS ${tests}
    SOURCES
        http/curl_cases.h http/curl_cases.cpp
        support/fake_node_runs.h
        support/frame_relay.h support/frame_relay.cpp
        http/front_proxy.h http/front_proxy.cpp
        http/naive_backend.h http/naive_backend.cpp ${mocs}
        support/named_machines.h support/named_machines.cpp
        http/smuggling_cases.h http/smuggling_cases.cpp
        http/smuggling_judge.h http/smuggling_judge.cpp
        support/wire_client.h support/wire_client.cpp
    LINK dynakv_process_support dynakv_api_checks dynakv_fake_cluster dynakv_cluster dynakv_transfer ZLIB::ZLIB
    LABELS integration
    TIMEOUT 300)
# They take long because they wait a lot, so start them first. Of these, the longest ones.
list(TRANSFORM tests REPLACE ".*/" "")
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
    if(NOT DYNAKV_SANITIZE) # A sanitizer needs additional memory.
        set(memory_script faults/tst_memory_limits faults/tst_largest_requests)
    endif()
    foreach(script IN ITEMS commands/tst_config_from_git commands/tst_load_and_tokens commands/tst_safety_policy
            commands/tst_real_configuration keys/tst_failing_writes commands/tst_operator_tasks
            commands/tst_stored_data commands/tst_cache_commands http/tst_web_pages keys/tst_redis_over_rest
            keys/tst_large_collections keys/tst_queues ${memory_script})
        get_filename_component(name ${script} NAME)
        add_test(NAME ${name} COMMAND "${DYNAKV_PYTHON}" "${CMAKE_CURRENT_SOURCE_DIR}/${script}.py")
        set_tests_properties(${name} PROPERTIES
            LABELS integration TIMEOUT 600 SKIP_RETURN_CODE 77 ENVIRONMENT_MODIFICATION
            "PATH=path_list_prepend:$<TARGET_FILE_DIR:dynakvd>;PATH=path_list_prepend:$<TARGET_FILE_DIR:dynakv>")
    endforeach()
    if(memory_script)
        dynakv_slow_tests(ALWAYS tst_memory_limits tst_largest_requests)
        set_tests_properties(tst_largest_requests PROPERTIES TIMEOUT 1500 COST 3000)
    endif()
endif()
