# A folder uses only those before it.
foreach(folder IN ITEMS widgets connection values bulk history keys cluster activity console shell)
    add_subdirectory(${folder})
endforeach()

qt_add_executable(dynakv-admin main.cpp)
target_link_libraries(dynakv-admin PRIVATE dynakv_admin_shell dynakv_console)
set_target_properties(dynakv-admin PROPERTIES WIN32_EXECUTABLE ON)
dynakv_precompile(dynakv-admin)
# These mostly connect widgets. The keys and the values work through much data.
dynakv_optimize_less(-O1 dynakv-admin dynakv_admin_shell dynakv_admin_cluster dynakv_admin_bulk dynakv_admin_history
    dynakv_admin_connection dynakv_admin_redis_console dynakv_admin_widgets dynakv_admin_activity)
dynakv_optimize_less(-O2 dynakv_admin_keys dynakv_admin_values)
