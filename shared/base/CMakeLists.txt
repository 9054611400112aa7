find_path(RAPIDJSON_INCLUDE_DIR rapidjson/reader.h REQUIRED)

if(WIN32)
    set(platform_sources platform_windows.cpp)
else()
    set(platform_sources platform_posix.cpp)
endif()

# Results, addresses, files, limits, threads and what they exchange, and the API's value types with their JSON.
# Links Qt Core only.
dynakv_library(dynakv_base
    SOURCES
        result.h limits.h
        mailbox.h mailbox.cpp
        memory_budget.h memory_budget.cpp
        return_path.h
        endpoint.h endpoint.cpp
        counter.h
        histogram.h histogram.cpp
        file_system.h qt_file_system.cpp platform.h ${platform_sources}
        job.h
        log_throttle.h
        monotonic_clock.h
        accept_errors.h
        request_scope.h
        api/amount_text.h api/amount_text.cpp
        api/hidden_keys.h api/redis_databases.h api/redis_refusal.h api/row_script.h
        api/json_writer.h api/json_writer.cpp
        api/key_text.h api/key_text.cpp
        api/timestamp.h api/timestamp.cpp
        api/cluster_status.h api/cluster_status.cpp
        api/key_page.h api/key_page.cpp
        api/activity_report.h
        api/key_usage.h api/key_usage.cpp
        api/load_report.h api/load_report.cpp
        api/cache.h
        api/memory_use.h
        api/problem.h api/problem.cpp
        start_thread.h
        task_thread.h task_thread.cpp
        text_decoder.h text_decoder.cpp
        writes_beyond_limit.h writes_beyond_limit.cpp
        api/data_safety.h api/data_safety.cpp
    LINK Qt6::Core Threads::Threads)
target_include_directories(dynakv_base SYSTEM PUBLIC "${RAPIDJSON_INCLUDE_DIR}")
if(DYNAKV_SANITIZE MATCHES "undefined")
    # RapidJSON 1.1 adds to the null pointer of a stack that is still empty.
    set_source_files_properties(api/json_writer.cpp PROPERTIES COMPILE_OPTIONS -fno-sanitize=pointer-overflow)
endif()

# A library of its own: a new commit compiles one file, and links only the programs that show the commit.
configure_file(commit.cpp.in commit.cpp @ONLY)
add_library(dynakv_commit STATIC commit.h "${CMAKE_CURRENT_BINARY_DIR}/commit.cpp")
target_link_libraries(dynakv_commit PRIVATE dynakv_options)
set_target_properties(dynakv_commit PROPERTIES AUTOMOC OFF POSITION_INDEPENDENT_CODE ON)
