if(WIN32)
    set(platform_sources process_group_windows.cpp)
else()
    set(platform_sources process_group_unix.cpp)
endif()
# The macros of windows.h must not reach other sources.
set_source_files_properties(process_group_windows.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)

# `dynakv`, the command line of a cluster. It knows REST only, so it links nothing of the daemon.
dynakv_library(dynakv_cli
    SOURCES
        backup_command.cpp
        cluster_commands.cpp
        cluster_report.h cluster_report.cpp
        command.h
        completion.cpp
        delete_command.cpp
        export_command.cpp
        help.h help.cpp
        import_command.cpp
        import_progress.h import_progress.cpp
        import_writer.h import_writer.cpp
        key_commands.cpp
        key_options.h key_options.cpp
        lease.h lease.cpp
        list_command.cpp
        lock_commands.cpp
        node_commands.cpp
        output.h output.cpp
        process_group.h ${platform_sources}
        program.h program.cpp
        transfer_pace.h transfer_pace.cpp
        secret_commands.cpp
        session.h session.cpp
        target.h target.cpp
        transfer_command.h transfer_command.cpp
        update_commands.cpp
        use_command.cpp
        value_text.h value_text.cpp
        without_glib.h
        watch_command.cpp
    LINK dynakv_client dynakv_console dynakv_transfer dynakv_security dynakv_text dynakv_base dynakv_commit
        Qt6::Core Qt6::Network)

qt_add_executable(dynakv main.cpp)
target_link_libraries(dynakv PRIVATE dynakv_options dynakv_cli)
qt_add_resources(dynakv completion
    PREFIX /completion
    BASE "${CMAKE_SOURCE_DIR}/resources/completion"
    FILES
        "${CMAKE_SOURCE_DIR}/resources/completion/dynakv.bash"
        "${CMAKE_SOURCE_DIR}/resources/completion/dynakv.fish"
        "${CMAKE_SOURCE_DIR}/resources/completion/dynakv.zsh")
