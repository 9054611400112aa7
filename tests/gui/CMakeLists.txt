dynakv_library(dynakv_window_driver
    SOURCES
        timed_application.h timed_application.cpp
        window_driver.h window_driver.cpp
        window_test.h window_test.cpp
    LINK dynakv_admin_app dynakv_fake_cluster dynakv_process_support)
target_link_libraries(dynakv_window_driver PRIVATE dynakv_test_options)
dynakv_optimize_less(-Og dynakv_window_driver)

dynakv_tests(admin_tests
    TESTS
        tst_admin_options tst_comparison_model tst_display_text tst_folder_model tst_json_text
        tst_key_model tst_member_model tst_session tst_value_kind tst_value_lines tst_value_search
        tst_value_view tst_cluster_state tst_syntax
    SOURCES fake_key_source.h fake_key_source.cpp
    LINK dynakv_admin_app dynakv_fake_cluster)
dynakv_tests(window_tests
    TESTS
        tst_accessibility tst_admin_daemons tst_admin_memory tst_admin_numbers tst_compare
        tst_connections tst_key_panel tst_key_tree tst_main_window tst_undo tst_unsaved_text
        tst_value_display tst_value_editor tst_value_viewer tst_admin_jobs tst_admin_faults
        tst_admin_operations tst_cluster_links tst_cluster_page tst_safe_editing tst_sample_cluster
        tst_values_at_a_glance
    LINK dynakv_window_driver
    LABELS gui
    TIMEOUT 240)
# These take longest, so ctest starts them first.
set_tests_properties(tst_admin_daemons tst_admin_faults tst_admin_jobs tst_admin_memory PROPERTIES COST 1500)
dynakv_slow_tests(SANITIZED tst_admin_memory tst_admin_numbers tst_folder_model tst_key_model)

foreach(program IN ITEMS admin_screenshots cluster_screenshots)
    qt_add_executable(${program} ${program}.cpp)
    target_link_libraries(${program} PRIVATE dynakv_options dynakv_window_driver)
    set_target_properties(${program} PROPERTIES EXCLUDE_FROM_ALL ON)
endforeach()
