qt_wrap_cpp(mocs raw_peer.h)
dynakv_tests(cluster_tests
    TESTS
        tst_background_pacer tst_change_follower tst_cluster_frame_codec tst_erasure_compactor tst_group_in_parts
        tst_link tst_link_cipher tst_listing_worker tst_message_codec tst_node_service tst_persisted_state_codec
        tst_joined_reads tst_note_relay tst_repair_traffic tst_send_queue tst_transport tst_write_window
    SOURCES random_messages.h random_messages.cpp raw_peer.h raw_peer.cpp ${mocs}
    LINK dynakv_cluster dynakv_security)
set_tests_properties(tst_listing_worker tst_node_service PROPERTIES LABELS "unit;threads")
dynakv_slow_tests(SANITIZED tst_change_follower tst_persisted_state_codec tst_repair_traffic)
