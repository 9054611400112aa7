dynakv_tests(bulk_tests
    TESTS tst_change_writer tst_folder_source
    LINK dynakv_bulk dynakv_fake_cluster)
