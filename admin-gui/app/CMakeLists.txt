dynakv_library(dynakv_admin_app
    SOURCES
        options.h options.cpp
        theme.h theme.cpp
    LINK dynakv_admin_views dynakv_admin_widgets Qt6::Widgets)

set(resources "${CMAKE_CURRENT_SOURCE_DIR}/../../resources")
file(GLOB icons CONFIGURE_DEPENDS "${resources}/icons/*.svg")
if(DYNAKV_MINIMAL_QT)
    find_program(RSVG_CONVERT rsvg-convert REQUIRED)
    set(drawings ${icons})
    set(icons)
    foreach(drawing IN LISTS drawings)
        get_filename_component(name "${drawing}" NAME_WE)
        set(picture "${CMAKE_CURRENT_BINARY_DIR}/icons/${name}.png")
        file(MAKE_DIRECTORY "${CMAKE_CURRENT_BINARY_DIR}/icons")
        add_custom_command(OUTPUT "${picture}"
            COMMAND "${RSVG_CONVERT}" --width 256 --output "${picture}" "${drawing}"
            DEPENDS "${drawing}" VERBATIM)
        set_source_files_properties("${picture}" PROPERTIES QT_RESOURCE_ALIAS "icons/${name}.png")
        list(APPEND icons "${picture}")
    endforeach()
endif()
qt_add_resources(dynakv_admin_app "dynakv_admin"
    PREFIX "/"
    BASE "${resources}"
    FILES ${icons} "${resources}/style/dynakv-admin.qss")
