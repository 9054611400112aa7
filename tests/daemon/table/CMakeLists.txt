set(with_threads tst_change_ring tst_table_loader tst_table_threads tst_table_views)
dynakv_tests(table_tests
    TESTS tst_listing_groups tst_record_pool tst_table tst_table_locks tst_table_purge ${with_threads}
    LINK dynakv_table dynakv_map_records)
set_tests_properties(${with_threads} PROPERTIES LABELS "unit;threads")
dynakv_slow_tests(SANITIZED tst_listing_groups tst_record_pool tst_table tst_table_purge tst_table_views)
