dynakv_tests(transfer_tests
    TESTS tst_export_file tst_export_line tst_future_entries tst_import_source
    LINK dynakv_transfer dynakv_core dynakv_sim_disk ZLIB::ZLIB)
target_compile_definitions(transfer_tests PRIVATE DYNAKV_SOURCE_DIR="${CMAKE_SOURCE_DIR}")
