# Not for the thread sanitizer: it dies where tst_storage_files starts a process.
dynakv_tests(storage_tests
    TESTS
        tst_crash tst_disk_reserve tst_drop tst_frame_codec tst_golden tst_record_codec tst_rescue
        tst_rewrite_pacer tst_set_aside tst_storage_files
    SOURCES crash_sweep.h crash_sweep.cpp
    LINK dynakv_storage dynakv_sim_disk)
target_compile_definitions(storage_tests PRIVATE
    DYNAKV_GOLDEN_DIR="${CMAKE_SOURCE_DIR}/tests/golden")
dynakv_tests(storage_thread_tests
    TESTS tst_storage_metrics tst_storage_worker tst_worker_disk_space
    SOURCES worker_bench.h
    LINK dynakv_storage dynakv_sim_disk
    LABELS unit threads)

# Tens of thousands of recoveries: seconds as such, minutes under a sanitizer.
set_tests_properties(tst_crash PROPERTIES TIMEOUT 1500 COST 1500)
if(DYNAKV_SANITIZE)
    set_property(TEST tst_crash APPEND PROPERTY ENVIRONMENT "DYNAKV_CRASH_SEEDS=1;DYNAKV_CRASH_ROUNDS=2")
endif()
dynakv_slow_tests(SANITIZED tst_crash tst_drop)
