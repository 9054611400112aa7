foreach(folder IN ITEMS models session widgets values dialogs cluster console views app)
    add_subdirectory(${folder})
endforeach()

qt_add_executable(dynakv-admin main.cpp)
target_link_libraries(dynakv-admin PRIVATE dynakv_admin_app dynakv_console)
set_target_properties(dynakv-admin PROPERTIES WIN32_EXECUTABLE ON)
dynakv_precompile(dynakv-admin)
# These only connect widgets. The models and the display of values work through much data.
dynakv_optimize_less(-O1 dynakv-admin dynakv_admin_app dynakv_admin_views dynakv_admin_cluster dynakv_admin_dialogs
    dynakv_admin_redis_console dynakv_admin_widgets)
