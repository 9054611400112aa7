# Installs the files of three components: `server` (dynakvd), `client` (dynakv) and `admin`
# (dynakv-admin). In a build directory of the preset `package`, `cpack` makes a Debian package of each.
set(linux_dir "${CMAKE_CURRENT_SOURCE_DIR}/linux")
set(deploy_dir "${CMAKE_SOURCE_DIR}/deploy")
set(made_dir "${CMAKE_CURRENT_BINARY_DIR}/made")

set(CPACK_PACKAGE_NAME dynakv)
set(CPACK_PACKAGE_VENDOR "The DynaKV authors")
set(CPACK_PACKAGE_CONTACT "The DynaKV authors <packages@dynakv.invalid>")
set(CPACK_RESOURCE_FILE_LICENSE "${CMAKE_SOURCE_DIR}/LICENSE")

# Installs SOURCE as DESTINATION/NAME.gz, compressed as the Debian policy requires.
function(dynakv_install_gzipped source destination component)
    find_program(GZIP_PROGRAM gzip REQUIRED)
    get_filename_component(name "${source}" NAME)
    if(ARGC GREATER 3)
        set(name "${ARGV3}")
    endif()
    set(packed "${made_dir}/${component}/${name}.gz")
    file(MAKE_DIRECTORY "${made_dir}/${component}")
    execute_process(COMMAND "${GZIP_PROGRAM}" -9nc "${source}"
        OUTPUT_FILE "${packed}" COMMAND_ERROR_IS_FATAL ANY)
    set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS "${source}")
    install(FILES "${packed}" DESTINATION "${destination}" COMPONENT ${component})
endfunction()

# `PROGRAM manual` prints the manual page from the same texts as `PROGRAM --help`.
function(dynakv_install_manual program section component)
    set(manual "${made_dir}/${component}/${program}.${section}")
    file(MAKE_DIRECTORY "${made_dir}/${component}")
    add_custom_command(OUTPUT "${manual}.gz"
        COMMAND ${program} manual > "${manual}"
        COMMAND gzip -9nf "${manual}"
        DEPENDS ${program} VERBATIM)
    add_custom_target(${program}_manual ALL DEPENDS "${manual}.gz")
    install(FILES "${manual}.gz" DESTINATION "${CMAKE_INSTALL_MANDIR}/man${section}" COMPONENT ${component})
endfunction()

# Installs the files for monitoring, proxies and Kubernetes. Those of the backup have their own places.
function(dynakv_install_deploy component)
    install(DIRECTORY "${deploy_dir}" DESTINATION "${CMAKE_INSTALL_DATADIR}/dynakv" COMPONENT ${component}
        PATTERN "dynakv-backup.*" EXCLUDE)
endfunction()

function(dynakv_install_documents component)
    set(DYNAKV_PACKAGE_NAME dynakv-${component})
    set(documents "${CMAKE_INSTALL_DATADIR}/doc/${DYNAKV_PACKAGE_NAME}")
    configure_file("${linux_dir}/deb/changelog.Debian.in"
        "${made_dir}/${component}/changelog.Debian" @ONLY)
    configure_file("${linux_dir}/deb/lintian-overrides.in"
        "${made_dir}/${component}/${DYNAKV_PACKAGE_NAME}" @ONLY)
    dynakv_install_gzipped("${made_dir}/${component}/changelog.Debian" "${documents}" ${component})
    dynakv_install_gzipped("${CMAKE_SOURCE_DIR}/CHANGELOG.md" "${documents}" ${component} changelog)
    install(FILES "${linux_dir}/deb/copyright" DESTINATION "${documents}" COMPONENT ${component})
    install(FILES "${made_dir}/${component}/${DYNAKV_PACKAGE_NAME}"
        DESTINATION "${CMAKE_INSTALL_DATADIR}/lintian/overrides" COMPONENT ${component})
endfunction()

set(ENV{SOURCE_DATE_EPOCH} "${DYNAKV_SOURCE_DATE}")
file(WRITE "${CMAKE_BINARY_DIR}/source-date" "${DYNAKV_SOURCE_DATE}") # For the portable archive.
string(TIMESTAMP DYNAKV_CHANGELOG_DATE "%a, %d %b %Y %H:%M:%S +0000" UTC)

if(WIN32)
    add_subdirectory(windows)
elseif(APPLE)
    add_subdirectory(macos)
else()
    # Qt's defaults make the programs search for libraries next to them. DynaKV installs none.
    set_target_properties(dynakvd PROPERTIES INSTALL_RPATH "")
    install(TARGETS dynakvd RUNTIME DESTINATION "${CMAKE_INSTALL_BINDIR}" COMPONENT server)
    install(FILES "${linux_dir}/systemd/dynakvd.service"
        "${deploy_dir}/dynakv-backup.service" "${deploy_dir}/dynakv-backup.timer"
        DESTINATION lib/systemd/system COMPONENT server)
    install(PROGRAMS "${deploy_dir}/dynakv-backup.sh"
        DESTINATION "${CMAKE_INSTALL_BINDIR}" RENAME dynakv-backup COMPONENT server)
    dynakv_install_gzipped("${CMAKE_SOURCE_DIR}/resources/man/dynakv-backup.8" "${CMAKE_INSTALL_MANDIR}/man8" server)
    dynakv_install_deploy(server)
    install(FILES "${linux_dir}/systemd/dynakv.sysusers"
        DESTINATION lib/sysusers.d RENAME dynakv.conf COMPONENT server)
    # Always in /etc, whatever the install prefix is, because the systemd unit expects it there.
    install(FILES "${CMAKE_SOURCE_DIR}/resources/config/dynakv.conf"
        DESTINATION /etc/dynakv COMPONENT server)
    dynakv_install_manual(dynakvd 8 server)
    dynakv_install_documents(server)

    set_target_properties(dynakv PROPERTIES INSTALL_RPATH "")
    install(TARGETS dynakv RUNTIME DESTINATION "${CMAKE_INSTALL_BINDIR}" COMPONENT client)
    set(completion "${CMAKE_SOURCE_DIR}/resources/completion")
    install(FILES "${completion}/dynakv.bash" COMPONENT client
        DESTINATION "${CMAKE_INSTALL_DATADIR}/bash-completion/completions" RENAME dynakv)
    install(FILES "${completion}/dynakv.zsh" COMPONENT client
        DESTINATION "${CMAKE_INSTALL_DATADIR}/zsh/vendor-completions" RENAME _dynakv)
    install(FILES "${completion}/dynakv.fish" COMPONENT client
        DESTINATION "${CMAKE_INSTALL_DATADIR}/fish/vendor_completions.d")
    dynakv_install_manual(dynakv 1 client)
    dynakv_install_documents(client)

    if(DYNAKV_BUILD_ADMIN)
        set_target_properties(dynakv-admin PROPERTIES INSTALL_RPATH "")
        install(TARGETS dynakv-admin RUNTIME DESTINATION "${CMAKE_INSTALL_BINDIR}" COMPONENT admin)
        install(FILES "${linux_dir}/desktop/dynakv-admin.desktop"
            DESTINATION "${CMAKE_INSTALL_DATADIR}/applications" COMPONENT admin)
        install(FILES "${linux_dir}/desktop/org.dynakv.Admin.metainfo.xml"
            DESTINATION "${CMAKE_INSTALL_DATADIR}/metainfo" COMPONENT admin)
        install(FILES "${CMAKE_SOURCE_DIR}/resources/icons/dynakv-admin.svg"
            DESTINATION "${CMAKE_INSTALL_DATADIR}/icons/hicolor/scalable/apps" COMPONENT admin)
        dynakv_install_gzipped("${CMAKE_SOURCE_DIR}/resources/man/dynakv-admin.1"
            "${CMAKE_INSTALL_MANDIR}/man1" admin)
        dynakv_install_documents(admin)
    endif()
endif()

set(directory_mode OWNER_READ OWNER_WRITE OWNER_EXECUTE GROUP_READ GROUP_EXECUTE
    WORLD_READ WORLD_EXECUTE)
set(CPACK_GENERATOR DEB)
set(CPACK_PACKAGING_INSTALL_PREFIX /usr)
set(CPACK_STRIP_FILES ON)
set(CPACK_INSTALL_DEFAULT_DIRECTORY_PERMISSIONS ${directory_mode})
set(CPACK_COMPONENTS_GROUPING IGNORE)
set(CPACK_COMPONENTS_ALL server client)
if(DYNAKV_BUILD_ADMIN)
    list(APPEND CPACK_COMPONENTS_ALL admin)
endif()
configure_file("${CMAKE_CURRENT_SOURCE_DIR}/cpack_project_config.cmake.in"
    "${made_dir}/cpack_project_config.cmake" @ONLY)
set(CPACK_PROJECT_CONFIG_FILE "${made_dir}/cpack_project_config.cmake")

set(CPACK_DEB_COMPONENT_INSTALL ON)
set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEBIAN_PACKAGE_RELEASE 1)
set(CPACK_DEBIAN_PACKAGE_SECTION database)
set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS ON)
set(CPACK_DEBIAN_PACKAGE_CONTROL_STRICT_PERMISSION ON)
set(CPACK_DEBIAN_COMPRESSION_TYPE xz)

set(CPACK_DEBIAN_SERVER_PACKAGE_NAME dynakv-server)
# Qt HTTP Server changes its symbols between minor versions, but keeps the name of its package.
math(EXPR next_qt "${Qt6_VERSION_MINOR} + 1")
set(CPACK_DEBIAN_SERVER_PACKAGE_DEPENDS
    "dynakv-client, adduser, init-system-helpers (>= 1.54~), libqt6httpserver6 (<< 6.${next_qt})")
set(CPACK_DEBIAN_SERVER_PACKAGE_SUGGESTS "dynakv-admin, curl")
set(CPACK_DEBIAN_SERVER_DESCRIPTION "distributed key-value store, server\n\
One node of a DynaKV cluster. All nodes are equal: each answers the REST API,\n\
they find each other by gossip, every write reaches every replica, and a node\n\
that was down catches up automatically.\n\
.\n\
This package runs dynakvd as a service with its own user.")
set(CPACK_DEBIAN_SERVER_PACKAGE_CONTROL_EXTRA
    "${linux_dir}/deb/postinst;${linux_dir}/deb/prerm;${linux_dir}/deb/postrm;${linux_dir}/deb/conffiles")

set(CPACK_DEBIAN_CLIENT_PACKAGE_NAME dynakv-client)
set(CPACK_DEBIAN_CLIENT_PACKAGE_SUGGESTS "dynakv-server, dynakv-admin")
set(CPACK_DEBIAN_CLIENT_DESCRIPTION "distributed key-value store, command line\n\
Reads, writes, lists and watches the keys of a DynaKV cluster, shows the state\n\
of its nodes, and makes backups. It needs no server on the same machine.")

set(CPACK_DEBIAN_ADMIN_PACKAGE_NAME dynakv-admin)
# The plugins for SVG images and platform themes are loaded at run time, so SHLIBDEPS does not find them.
# Debian 12 has the first one in libqt6svg6.
set(CPACK_DEBIAN_ADMIN_PACKAGE_DEPENDS "qt6-svg-plugins | libqt6svg6 (<< 6.5), qt6-qpa-plugins")
set(CPACK_DEBIAN_ADMIN_PACKAGE_RECOMMENDS "qt6-wayland, qt6-image-formats-plugins, fonts-inter")
set(CPACK_DEBIAN_ADMIN_PACKAGE_SUGGESTS "dynakv-server")
set(CPACK_DEBIAN_ADMIN_DESCRIPTION "distributed key-value store, desktop application\n\
Shows the members of a DynaKV cluster and the keys it holds, and edits their\n\
values as JSON. It connects to any node and switches to another one if that\n\
node fails.")

include(linux/rpm/settings.cmake)
include(CPack)
cpack_add_component(server DISPLAY_NAME "Server" DESCRIPTION "${CPACK_DEBIAN_SERVER_DESCRIPTION}")
cpack_add_component(client DISPLAY_NAME "Command line"
    DESCRIPTION "${CPACK_DEBIAN_CLIENT_DESCRIPTION}")
cpack_add_component(admin DISPLAY_NAME "Desktop application"
    DESCRIPTION "${CPACK_DEBIAN_ADMIN_DESCRIPTION}")
