dynakv_tests(updates_tests TESTS tst_functions LINK dynakv_updates)
