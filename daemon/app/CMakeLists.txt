if(WIN32)
    set(platform_sources service_windows.cpp service_control_windows.cpp)
elseif(CMAKE_SYSTEM_NAME STREQUAL "Linux")
    set(platform_sources service_unix.cpp service_linux.cpp)
else()
    set(platform_sources service_unix.cpp service_other.cpp)
endif()

# The composition root: the one place that knows every part.
dynakv_library(dynakv_app
    SOURCES
        addresses.h addresses.cpp
        cgroup_limit.cpp
        daemon_app.h daemon_app.cpp
        log_rules.h log_rules.cpp
        log_writer.h log_writer.cpp
        logging.h logging.cpp
        node_options.cpp
        options.h options.cpp
        origin_rule.h origin_rule.cpp
        service.h
        usage.h usage.cpp
        start_failure.h
        ${platform_sources}
    LINK dynakv_tools dynakv_rest dynakv_redis dynakv_cluster dynakv_storage dynakv_table dynakv_core dynakv_console
        dynakv_transfer dynakv_security dynakv_net dynakv_base dynakv_commit
        Qt6::Network)
