if(WIN32)
    set(platform_sources locks/process_group_windows.cpp)
else()
    set(platform_sources locks/process_group_unix.cpp)
endif()
# The macros of windows.h must not reach other sources.
set_source_files_properties(locks/process_group_windows.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)

# `dynakv`, the command line of a cluster. It knows REST only, so it links nothing of the daemon.
dynakv_library(dynakv_cli
    SOURCES
        command.h
        completion.cpp
        confirmation.h confirmation.cpp
        help.h help.cpp
        output.h output.cpp
        program.h program.cpp
        session.h session.cpp
        target.h target.cpp
        without_glib.h
        cluster/activity_commands.cpp
        cluster/cache_command.cpp
        cluster/cluster_commands.cpp
        cluster/cluster_report.h cluster/cluster_report.cpp
        cluster/node_commands.cpp
        cluster/secret_commands.cpp
        cluster/top_command.cpp
        cluster/use_command.cpp
        config/apply_command.cpp
        config/exec_command.cpp
        config/file_replacer.h config/file_replacer.cpp
        config/last_good_files.h config/last_good_files.cpp
        config/pull_command.cpp
        config/pulled_folder.h config/pulled_folder.cpp
        config/shell_command.h config/shell_command.cpp
        config/way_back.h config/way_back.cpp
        keys/delete_command.cpp
        keys/history_commands.cpp
        keys/key_commands.cpp
        keys/key_history.h keys/key_history.cpp
        keys/key_options.h keys/key_options.cpp
        keys/list_command.cpp
        keys/update_commands.cpp
        keys/usage_command.cpp
        keys/value_text.h keys/value_text.cpp
        keys/watch_command.cpp
        locks/lease.h locks/lease.cpp
        locks/lock_commands.cpp
        locks/process_group.h ${platform_sources}
        redis/redis_connection.h redis/redis_connection.cpp
        redis/redis_importer.h redis/redis_importer.cpp
        redis/redis_reply.h redis/redis_reply.cpp
        redis/redis_settings.h redis/redis_settings.cpp
        redis/redis_source.h redis/redis_source.cpp
        redis/redis_stream.h redis/redis_stream.cpp
        redis/redis_url.h redis/redis_url.cpp
        transfer/export_command.cpp
        transfer/file_importer.h transfer/file_importer.cpp
        transfer/import_command.cpp
        transfer/import_input.h transfer/import_input.cpp
        transfer/import_progress.h transfer/import_progress.cpp
        transfer/importer.h transfer/importer.cpp
        transfer/plan_output.h transfer/plan_output.cpp
        transfer/restorer.h transfer/restorer.cpp
        transfer/transfer_command.h transfer/transfer_command.cpp
        transfer/transfer_pace.h transfer/transfer_pace.cpp
    LINK dynakv_bulk dynakv_client dynakv_console dynakv_transfer dynakv_security dynakv_text dynakv_base dynakv_commit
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
