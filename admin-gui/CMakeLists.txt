foreach(folder IN ITEMS models session widgets values dialogs views app)
    add_subdirectory(${folder})
endforeach()

qt_add_executable(dynakv-admin main.cpp)
target_link_libraries(dynakv-admin PRIVATE dynakv_admin_app dynakv_console)
set_target_properties(dynakv-admin PROPERTIES WIN32_EXECUTABLE ON)
