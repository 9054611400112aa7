# The Redis port. Begin with the table in commands.cpp, then session.h.

# Where the system has no Lua 5.1, installer/build-lua.sh builds it.
find_path(LUA51_INCLUDE_DIR lua.hpp PATH_SUFFIXES lua5.1 lua-5.1 REQUIRED)
find_library(LUA51_LIBRARY NAMES lua5.1 lua-5.1 lua NAMES_PER_DIR REQUIRED)
dynakv_library(dynakv_redis
    SOURCES
        audience.h audience.cpp
        channel_names.h channel_names.cpp
        channels.h channels.cpp
        collection_commands.h collection_commands.cpp
        hash_commands.cpp list_commands.cpp set_commands.cpp sorted_set_commands.cpp
        combining_commands.cpp move_commands.cpp
        command_log.h command_log.cpp
        command_reader.h command_reader.cpp
        commands.h commands.cpp
        config_command.cpp
        connection.h connection.cpp
        connection_commands.cpp
        context.h
        counter_commands.cpp
        database_commands.h database_commands.cpp
        eviction_policy.h
        expiry.h expiry_commands.cpp
        glob.h glob.cpp
        handlers.h
        info_command.cpp
        key_space.h
        lua_bit.cpp lua_strings.cpp
        lua_json.h lua_json.cpp lua_json_decoder.cpp lua_json_encoder.cpp
        lua_libraries.h lua_libraries.cpp
        lua_memory.h lua_memory.cpp
        lua_pattern.h lua_pattern.cpp
        lua_sandbox.h lua_sandbox.cpp
        lua_values.h
        new_scripts.h
        notifications.h notifications.cpp
        notify_setting.h notify_setting.cpp
        numbers.h numbers.cpp
        pipeline.h pipeline.cpp pipeline_runs.cpp
        program.h program.cpp
        publication.h
        random_entries.h random_entries.cpp
        refusals.h refusals.cpp
        request.h request_run.h request_run.cpp
        resp.h resp.cpp
        script.h script.cpp
        script_budget.h
        script_commands.cpp
        script_run.h script_functions.cpp script_replies.cpp
        sentinel.h sentinel.cpp sentinel_commands.cpp
        session.h session.cpp
        key_context.h key_context.cpp
        several_keys.cpp
        sort_command.cpp
        sorted_set_range.h sorted_set_range.cpp
        store.h store.cpp
        subscribe_commands.cpp
        subscriber_reports.h subscriber_reports.cpp
        subscriptions.h subscriptions.cpp
        task_gate.h
        transaction_commands.cpp
        task.h
        transaction.h transaction.cpp
        unsupported_commands.h unsupported_commands.cpp
        upgrade.h upgrade.cpp
        value_commands.cpp
        wide_scripts.h
    LINK dynakv_http dynakv_table dynakv_text)
target_include_directories(dynakv_redis SYSTEM PRIVATE "${LUA51_INCLUDE_DIR}")
target_link_libraries(dynakv_redis PRIVATE "${LUA51_LIBRARY}")
