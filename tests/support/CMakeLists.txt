# Runs real daemons as processes, for the integration and GUI tests.
dynakv_library(dynakv_process_support
    SOURCES
        cluster_fixture.h cluster_fixture.cpp
        daemon_process.h daemon_process.cpp
        file_bytes.h file_bytes.cpp
        local_network.h local_network.cpp
        network_cluster.h network_cluster.cpp
        own_namespaces.h own_namespaces.cpp
        rest_probe.h rest_probe.cpp
        small_disk.h small_disk.cpp
    LINK dynakv_base Qt6::Network Qt6::Test)
target_compile_definitions(dynakv_process_support PUBLIC
    DYNAKV_DAEMON_PATH="$<TARGET_FILE:dynakvd>"
    DYNAKV_CLIENT_PATH="$<TARGET_FILE:dynakv>")
add_dependencies(dynakv_process_support dynakvd dynakv)

# Reads event streams, and checks answers against the API document and the format of metrics.
dynakv_library(dynakv_api_checks
    SOURCES
        document_requests.h document_requests.cpp
        event_stream.h event_stream.cpp
        json_schema.h json_schema.cpp
        metrics_checker.h metrics_checker.cpp
    LINK dynakv_base Qt6::Network)
dynakv_optimize_less(-Og dynakv_process_support dynakv_api_checks)

# A simulated disk that loses what was not synced, for the crash tests and the simulator.
dynakv_library(dynakv_sim_disk SOURCES sim_disk.h sim_disk.cpp
    LINK dynakv_base dynakv_core Qt6::Core)

# A simple table for the tests of parts that need one.
dynakv_library(dynakv_map_records SOURCES map_records.h map_records.cpp LINK dynakv_core)
