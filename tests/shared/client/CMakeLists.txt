# Fake nodes for the tests of the client and of DynaKV Admin.
dynakv_library(dynakv_fake_cluster
    SOURCES
        fake_node.h fake_node.cpp
        fake_cluster.h fake_cluster.cpp
        fake_listing.h fake_listing.cpp
        result_waiter.h
    LINK dynakv_client Qt6::Network)

dynakv_tests(client_tests
    TESTS tst_batch_line tst_client_failover tst_connection_pool tst_exporter tst_key_pages
        tst_node_list tst_response_reader tst_rest_client tst_streamed_answers
    LINK dynakv_fake_cluster)
set_tests_properties(tst_client_failover PROPERTIES COST 1000) # It mostly waits, so it starts early.
