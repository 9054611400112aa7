# The main window with its menus, the theme and the options.
dynakv_library(dynakv_admin_shell
    SOURCES
        command_palette.h command_palette.cpp
        header_bar.h header_bar.cpp
        main_menus.cpp
        main_window.h main_window.cpp
        options.h options.cpp
        outage_banner.h outage_banner.cpp
        status_bar.h status_bar.cpp
        theme.h theme.cpp
    LINK dynakv_admin_keys dynakv_admin_cluster dynakv_admin_redis_console dynakv_commit
        dynakv_admin_activity)

set(resources "${CMAKE_CURRENT_SOURCE_DIR}/../../resources")
file(GLOB icons CONFIGURE_DEPENDS "${resources}/icons/*.svg")
qt_add_resources(dynakv_admin_shell "dynakv_admin"
    PREFIX "/"
    BASE "${resources}"
    FILES ${icons} "${resources}/style/dynakv-admin.qss")
