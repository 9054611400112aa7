dynakv_library(dynakv_window_driver
    SOURCES
        support/access_file.h support/access_file.cpp
        support/soon.h
        support/timed_application.h support/timed_application.cpp
        support/window_driver.h support/window_driver.cpp
        support/window_test.h support/window_test.cpp
    LINK dynakv_admin_shell dynakv_fake_cluster dynakv_process_support)
target_link_libraries(dynakv_window_driver PRIVATE dynakv_test_options)
dynakv_optimize_less(-Og dynakv_window_driver)

dynakv_tests(admin_tests
    TESTS
        cluster/tst_cluster_state cluster/tst_member_model cluster/tst_node_layout
        keys/tst_folder_model keys/tst_key_model
        values/tst_comparison_model values/tst_json_text values/tst_syntax values/tst_value_kind
        values/tst_value_lines values/tst_value_search values/tst_value_view
        window/tst_admin_options window/tst_display_text window/tst_session
    SOURCES support/fake_key_source.h support/fake_key_source.cpp
    LINK dynakv_admin_shell dynakv_fake_cluster
    TIMEOUT 240)
dynakv_tests(window_tests
    TESTS
        cluster/tst_admin_operations cluster/tst_cluster_links cluster/tst_cluster_page
        cluster/tst_sample_cluster
        keys/tst_admin_jobs keys/tst_admin_memory keys/tst_bulk_preview keys/tst_finding keys/tst_key_panel
        keys/tst_key_tree
        values/tst_compare values/tst_safe_editing values/tst_undo values/tst_unsaved_text
        values/tst_value_display values/tst_value_editor values/tst_value_viewer values/tst_values_at_a_glance
        window/tst_accessibility window/tst_admin_daemons window/tst_admin_faults window/tst_connections
        window/tst_main_window window/tst_theme window/tst_without_majority
    LINK dynakv_window_driver
    LABELS gui
    TIMEOUT 240)
dynakv_tests(window_part_tests
    TESTS
        cluster/tst_cluster_setup keys/tst_key_commands keys/tst_key_filter keys/tst_partial_prefix keys/tst_places
        tables/tst_collection_model tables/tst_collection_table values/tst_busy_key values/tst_undo_last_write
        values/tst_value_edit values/tst_value_tabs window/tst_console_drawer
    LINK dynakv_window_driver
    LABELS gui
    TIMEOUT 240)
dynakv_tests(window_activity_tests
    TESTS activity/tst_activity_page tables/tst_queue_tables window/tst_remembering
    SOURCES support/redis_window_test.h support/redis_window_test.cpp
    LINK dynakv_window_driver
    LABELS gui
    TIMEOUT 240)
# These take longest, so ctest starts them first.
set_tests_properties(tst_admin_daemons tst_admin_faults tst_admin_jobs tst_admin_memory PROPERTIES COST 1500)
dynakv_slow_tests(SANITIZED tst_admin_memory tst_folder_model tst_key_model)

foreach(program IN ITEMS admin_screenshots cluster_screenshots sample_screenshots)
    qt_add_executable(${program} screenshots/${program}.cpp)
    target_link_libraries(${program} PRIVATE dynakv_options dynakv_window_driver)
    set_target_properties(${program} PROPERTIES EXCLUDE_FROM_ALL ON)
endforeach()
