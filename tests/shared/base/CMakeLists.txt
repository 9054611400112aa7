set(with_threads tst_histogram tst_mailbox tst_task_thread)
dynakv_tests(base_tests
    TESTS tst_api_values tst_data_safety tst_endpoint tst_key_text tst_memory_budget tst_result tst_timestamp
        tst_writes_beyond_limit ${with_threads}
    LINK dynakv_base dynakv_text)
set_tests_properties(${with_threads} PROPERTIES LABELS "unit;threads")
