# Pure state machines: no thread, no socket, time moved by hand.
dynakv_tests(core_tests
    TESTS
        tst_accusations tst_admission tst_dialer tst_failure_detector
        tst_hybrid_clock tst_listing_reader tst_member_table
        tst_planner tst_purge_watermark tst_record tst_replacement tst_state_saver tst_version
        tst_own_memory tst_hints tst_replica_inquiry tst_quorum_reader tst_replicator
        tst_acceptor tst_replicator_stamps
        tst_sync_hostile tst_sync_responder tst_sync_session
        tst_node tst_node_answers tst_node_clock tst_node_gossip tst_node_leave tst_node_problems tst_node_repairing
        tst_node_room tst_node_non_members tst_node_verdicts
    LINK dynakv_map_records)
dynakv_slow_tests(SANITIZED tst_dialer tst_hints tst_member_table tst_node_clock tst_planner tst_sync_session)
