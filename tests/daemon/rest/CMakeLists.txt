dynakv_library(dynakv_rest_test_support
    SOURCES
        api_fixture.h api_fixture.cpp
        api_test.h api_test.cpp
        fake_coordinator.h fake_coordinator.cpp
        fake_file_keeper.h
        raw_client.h raw_client.cpp
        server_fixture.h
    LINK dynakv_rest dynakv_cluster Threads::Threads)
dynakv_optimize_less(-Og dynakv_rest_test_support)

dynakv_tests(rest_tests
    TESTS
        tst_admin tst_api tst_api_listing tst_api_reads tst_api_writes tst_batch
        tst_delete_keys tst_document tst_key_reads tst_keys_elsewhere tst_metrics
        tst_request_log tst_rights tst_snapshot_lists tst_token_use tst_tokens tst_top_and_usage tst_watch
    LINK dynakv_rest_test_support dynakv_api_checks
    LABELS unit threads)
dynakv_tests_with_tls(tst_tokens)
dynakv_slow_tests(SANITIZED tst_watch)
