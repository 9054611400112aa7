dynakv_tests(http_tests
    TESTS tst_activity tst_client_socket tst_framing tst_qt_router tst_request_reader
    LINK dynakv_http)

# These start a server. Its service is the REST API with a fake node.
dynakv_tests(server_tests
    TESTS tst_certificates tst_conformance tst_server tst_server_limits tst_server_stop tst_tls_records
    LINK dynakv_rest_test_support dynakv_api_checks
    LABELS unit threads)
dynakv_tests_with_tls(tst_conformance tst_server tst_server_limits)
dynakv_slow_tests(SANITIZED tst_conformance_tls)
