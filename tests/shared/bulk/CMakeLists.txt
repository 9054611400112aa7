dynakv_tests(bulk_tests
    TESTS tst_change_writer tst_folder_source tst_bulk_planner tst_checked_writer tst_matches
        tst_settings_file tst_snapshot_comparison
    LINK dynakv_bulk dynakv_fake_cluster)
