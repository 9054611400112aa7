dynakv_library(dynakv_admin_app
    SOURCES
        options.h options.cpp
        theme.h theme.cpp
    LINK dynakv_admin_views dynakv_admin_widgets Qt6::Widgets)

set(resources "${CMAKE_CURRENT_SOURCE_DIR}/../../resources")
file(GLOB icons CONFIGURE_DEPENDS "${resources}/icons/*.svg")
qt_add_resources(dynakv_admin_app "dynakv_admin"
    PREFIX "/"
    BASE "${resources}"
    FILES ${icons} "${resources}/style/dynakv-admin.qss")
