set(tests
    tst_addresses tst_cgroup_limit tst_export_coverage tst_log_line tst_log_rules tst_options
    tst_options_page tst_origin_rule tst_repeat_limiter)
if(CMAKE_SYSTEM_NAME STREQUAL "Linux")
    list(APPEND tests tst_service)
endif()
dynakv_tests(app_tests TESTS ${tests} LINK dynakv_app)
target_compile_definitions(app_tests PRIVATE DYNAKV_SOURCE_DIR="${CMAKE_SOURCE_DIR}")
