dynakv_tests(pages_tests TESTS tst_tree LINK dynakv_pages)
