# Benchmarks. They are built only on demand (ninja bench_NAME) and are not part of the tests.
if(UNIX)
    qt_add_executable(bench_storage bench_storage.cpp)
    target_link_libraries(bench_storage PRIVATE dynakv_options dynakv_storage)
    set_target_properties(bench_storage PROPERTIES EXCLUDE_FROM_ALL ON)

    qt_add_executable(bench_file bench_file.cpp)
    target_link_libraries(bench_file PRIVATE dynakv_options dynakv_storage)
    set_target_properties(bench_file PROPERTIES EXCLUDE_FROM_ALL ON)

    qt_add_executable(bench_repair bench_repair.cpp)
    target_link_libraries(bench_repair PRIVATE dynakv_options dynakv_sim dynakv_cluster)
    set_target_properties(bench_repair PROPERTIES EXCLUDE_FROM_ALL ON)

    qt_add_executable(bench_purge bench_purge.cpp)
    target_link_libraries(bench_purge PRIVATE dynakv_options dynakv_sim dynakv_table)
    set_target_properties(bench_purge PROPERTIES EXCLUDE_FROM_ALL ON)

    qt_add_executable(bench_answer bench_answer.cpp)
    target_link_libraries(bench_answer PRIVATE dynakv_options dynakv_http)
    set_target_properties(bench_answer PROPERTIES EXCLUDE_FROM_ALL ON)

    if(TARGET dynakv_window_driver)
        qt_add_executable(bench_window bench_window.cpp)
        target_link_libraries(bench_window PRIVATE dynakv_options dynakv_test_options dynakv_window_driver)
        set_target_properties(bench_window PROPERTIES EXCLUDE_FROM_ALL ON)
    endif()

    add_executable(bench_replication bench_replication.cpp)
    target_link_libraries(bench_replication PRIVATE dynakv_options)
    set_target_properties(bench_replication PROPERTIES EXCLUDE_FROM_ALL ON)

    add_executable(bench_crowd bench_crowd.cpp)
    target_link_libraries(bench_crowd PRIVATE dynakv_options)
    set_target_properties(bench_crowd PROPERTIES EXCLUDE_FROM_ALL ON)
endif()
