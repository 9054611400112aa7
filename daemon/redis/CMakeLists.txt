# The Redis port. Begin with protocol/commands.h, then sessions/session.h. A folder uses those above it here.

# Where the system has no Lua 5.1, installer/build-lua.sh builds it.
find_path(LUA51_INCLUDE_DIR lua.hpp PATH_SUFFIXES lua5.1 lua-5.1 REQUIRED)
find_library(LUA51_LIBRARY NAMES lua5.1 lua-5.1 lua NAMES_PER_DIR REQUIRED)
dynakv_library(dynakv_redis
    SOURCES
        protocol/command_reader.h protocol/command_reader.cpp
        protocol/commands.h protocol/commands.cpp
        protocol/error.h protocol/error.cpp
        protocol/glob.h protocol/glob.cpp
        protocol/key_space.h
        protocol/lookup.h
        protocol/numbers.h protocol/numbers.cpp
        protocol/refusals.h protocol/refusals.cpp
        protocol/resp.h protocol/resp.cpp
        protocol/unsupported_commands.h protocol/unsupported_commands.cpp
        channels/audience.h channels/audience.cpp
        channels/channel_names.h channels/channel_names.cpp
        channels/channels.h channels/channels.cpp
        channels/client_list.h channels/client_list.cpp
        channels/notifications.h channels/notifications.cpp
        channels/notify_setting.h channels/notify_setting.cpp
        channels/publication.h
        channels/slow_log.h channels/slow_log.cpp
        channels/subscriber_reports.h channels/subscriber_reports.cpp
        channels/subscriptions.h channels/subscriptions.cpp
        channels/task_gate.h
        channels/waiters.h channels/waiters.cpp
        sentinel/sentinel.h sentinel/sentinel.cpp
        programs/key_collections.cpp
        programs/key_context.h programs/key_context.cpp
        programs/program.h programs/program.cpp
        programs/script_budget.h
        programs/transaction.h programs/transaction.cpp
        scripting/lua_bit.cpp
        scripting/lua_json.h scripting/lua_json.cpp
        scripting/lua_json_decoder.cpp
        scripting/lua_json_encoder.cpp
        scripting/lua_libraries.h scripting/lua_libraries.cpp
        scripting/lua_memory.h scripting/lua_memory.cpp
        scripting/lua_message_pack.cpp
        scripting/lua_struct.cpp
        scripting/lua_pattern.h scripting/lua_pattern.cpp
        scripting/lua_sandbox.h scripting/lua_sandbox.cpp
        scripting/lua_strings.cpp
        scripting/lua_values.h
        scripting/script.h scripting/script.cpp
        scripting/script_functions.cpp
        scripting/script_replies.cpp
        scripting/script_run.h
        sessions/blocked_command.h sessions/blocked_command.cpp
        sessions/checked_scripts.h
        sessions/command_log.h sessions/command_log.cpp
        sessions/connection.h sessions/connection.cpp
        sessions/context.h sessions/context.cpp
        sessions/new_scripts.h
        sessions/pipeline.h sessions/pipeline.cpp
        sessions/pipeline_runs.cpp
        sessions/request.h
        sessions/request_run.h sessions/request_run.cpp
        sessions/session.h sessions/session.cpp
        sessions/store.h sessions/store.cpp
        sessions/task.h
        sessions/wide_scripts.h
        commands/bit_commands.cpp
        commands/client_command.cpp
        commands/collection_commands.h commands/collection_commands.cpp
        commands/combining_commands.cpp
        commands/command_table.cpp
        commands/config_command.cpp
        commands/connection_commands.cpp
        commands/counter_commands.cpp
        commands/database_commands.h commands/database_commands.cpp
        commands/eviction_policy.h
        commands/expiry.h
        commands/expiry_commands.cpp
        commands/handlers.h
        commands/hash_commands.cpp
        commands/hyper_log_log_commands.cpp
        commands/info_command.cpp
        commands/list_commands.cpp
        commands/move_commands.cpp
        commands/pop_commands.cpp
        commands/random_entries.h commands/random_entries.cpp
        commands/script_commands.cpp
        commands/search_commands.cpp
        commands/sentinel_commands.cpp
        commands/set_commands.cpp
        commands/several_keys.cpp
        commands/slow_log_command.cpp
        commands/sort_command.cpp
        commands/sorted_set_commands.cpp
        commands/sorted_set_range.h commands/sorted_set_range.cpp
        commands/stream.h commands/stream.cpp
        commands/stream_commands.cpp
        commands/stream_group_commands.cpp
        commands/stream_info_command.cpp
        commands/stream_read_commands.cpp
        commands/subscribe_commands.cpp
        commands/transaction_commands.cpp
        commands/value_commands.cpp
    LINK dynakv_pages dynakv_server dynakv_table dynakv_text)
target_include_directories(dynakv_redis SYSTEM PRIVATE "${LUA51_INCLUDE_DIR}")
target_link_libraries(dynakv_redis PRIVATE "${LUA51_LIBRARY}")
