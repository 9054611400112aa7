dynakv_library(dynakv_rest_test_support
    SOURCES
        api_fixture.h api_fixture.cpp
        api_test.h api_test.cpp
        fake_coordinator.h fake_coordinator.cpp
        fake_file_keeper.h
        raw_client.h raw_client.cpp
        server_fixture.h
    LINK dynakv_rest Threads::Threads)
dynakv_optimize_less(-Og dynakv_rest_test_support)

dynakv_tests(rest_tests
    TESTS
        tst_admin tst_api tst_api_listing tst_api_reads tst_api_writes tst_batch
        tst_conformance tst_keys_elsewhere tst_request_log tst_rights
        tst_delete_keys tst_document tst_key_reads tst_metrics tst_rest_limits tst_rest_server
        tst_rest_stop tst_tokens tst_watch tst_tls_records tst_certificates
    LINK dynakv_rest_test_support dynakv_api_checks
    LABELS unit threads)

# Run these tests a second time with TLS.
foreach(test tst_conformance tst_rest_limits tst_rest_server tst_tokens)
    add_test(NAME ${test}_tls COMMAND "${CMAKE_CURRENT_BINARY_DIR}/${test}")
    set_tests_properties(${test}_tls PROPERTIES
        LABELS unit TIMEOUT 360 ENVIRONMENT "LC_ALL=C.UTF-8;DYNAKV_TEST_TLS=1")
endforeach()
dynakv_slow_tests(SANITIZED tst_conformance_tls tst_watch)
