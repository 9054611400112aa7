# The tests of a running server are in ../rest.
dynakv_tests(http_tests
    TESTS tst_client_socket tst_framing tst_qt_router tst_request_reader
    LINK dynakv_http)
