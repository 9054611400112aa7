# Settings for `cpack -G RPM`. The descriptions are those of the Debian packages.
set(CPACK_RPM_COMPONENT_INSTALL ON)
set(CPACK_RPM_FILE_NAME RPM-DEFAULT)
set(CPACK_RPM_PACKAGE_RELEASE_DIST ON)
set(CPACK_RPM_PACKAGE_LICENSE GPL-3.0-or-later)
set(CPACK_PACKAGE_RELOCATABLE OFF)
set(CPACK_PRE_BUILD_SCRIPTS "${CMAKE_CURRENT_LIST_DIR}/adapt-files.cmake")
# Without a host name and a time of the build, two builds give the same packages.
set(CPACK_RPM_SPEC_MORE_DEFINE "%define _buildhost localhost
%define use_source_date_epoch_as_buildtime 1
%define clamp_mtime_to_source_date_epoch 1
%define _build_id_links none")

# Directories that belong to other packages.
set(foreign applications bash-completion bash-completion/completions fish fish/vendor_completions.d
    icons icons/hicolor icons/hicolor/scalable icons/hicolor/scalable/apps man man/man1 man/man8 metainfo
    zsh zsh/site-functions)
list(TRANSFORM foreign PREPEND /usr/share/)
set(CPACK_RPM_EXCLUDE_FROM_AUTO_FILELIST_ADDITION ${foreign}
    /usr/lib/systemd /usr/lib/systemd/system /usr/lib/sysusers.d)

set(CPACK_RPM_ADMIN_PACKAGE_RECOMMENDS rsms-inter-fonts)

foreach(component IN ITEMS SERVER CLIENT ADMIN)
    string(REGEX MATCH "^([^\n]*)\n(.*)" unused "${CPACK_DEBIAN_${component}_DESCRIPTION}")
    set(CPACK_RPM_${component}_PACKAGE_SUMMARY "${CMAKE_MATCH_1}")
    string(REPLACE "\n.\n" "\n\n" CPACK_RPM_${component}_PACKAGE_DESCRIPTION "${CMAKE_MATCH_2}")
endforeach()

set(CPACK_RPM_SERVER_PACKAGE_REQUIRES "dynakv-client, gzip, sed, /usr/bin/flock")
set(CPACK_RPM_SERVER_PACKAGE_REQUIRES_PRE shadow-utils)
set(CPACK_RPM_SERVER_PACKAGE_REQUIRES_POST "coreutils, dynakv-client")
set(CPACK_RPM_SERVER_USER_FILELIST "%config(noreplace) /etc/dynakv/dynakv.conf")
set(CPACK_RPM_SERVER_PRE_INSTALL_SCRIPT_FILE "${CMAKE_CURRENT_LIST_DIR}/pre.sh")
set(CPACK_RPM_SERVER_POST_INSTALL_SCRIPT_FILE "${CMAKE_CURRENT_LIST_DIR}/post.sh")
set(CPACK_RPM_SERVER_PRE_UNINSTALL_SCRIPT_FILE "${CMAKE_CURRENT_LIST_DIR}/preun.sh")
