# Built only on demand (ninja bench_window), and not part of the tests.
if(UNIX AND TARGET dynakv_window_driver)
    qt_add_executable(bench_window bench_window.cpp)
    target_link_libraries(bench_window PRIVATE dynakv_options dynakv_test_options dynakv_window_driver)
    set_target_properties(bench_window PROPERTIES EXCLUDE_FROM_ALL ON)
endif()
