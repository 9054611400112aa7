# What Homebrew installs. stage.sh arranges the files of the .pkg and the .dmg.
install(TARGETS dynakvd dynakv)
dynakv_install_manual(dynakvd 8 Unspecified)
dynakv_install_manual(dynakv 1 Unspecified)
dynakv_install_deploy(Unspecified)
if(DYNAKV_BUILD_ADMIN)
    install(TARGETS dynakv-admin)
    install(FILES "${CMAKE_SOURCE_DIR}/resources/man/dynakv-admin.1" DESTINATION "${CMAKE_INSTALL_MANDIR}/man1")
endif()
