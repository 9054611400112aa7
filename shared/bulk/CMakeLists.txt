# Changes many keys: compares a source with the cluster, and writes what differs. Begin with planner.h.
dynakv_library(dynakv_bulk
    SOURCES
        change.h change.cpp
        change_writer.h change_writer.cpp
        checked_writer.h checked_writer.cpp
        cluster_source.h cluster_source.cpp
        env_references.h env_references.cpp
        file_source.h file_source.cpp
        file_value.h file_value.cpp
        folder_source.h folder_source.cpp
        ignore_rules.h ignore_rules.cpp
        matches.h matches.cpp
        obstacles.h obstacles.cpp
        planner.h planner.cpp
        prefix_rule.h prefix_rule.cpp
        premise.h
        premise_check.h premise_check.cpp
        retry_pause.h retry_pause.cpp
        revert_plan.h revert_plan.cpp
        selection_job.h selection_job.cpp
        settings_file.h settings_file.cpp settings_lines.cpp settings_yaml.cpp
        snapshot_comparison.h snapshot_comparison.cpp
        transaction.h transaction.cpp
        yaml_differences.h yaml_differences.cpp
        yaml_reader.h yaml_reader.cpp
    LINK dynakv_client dynakv_transfer dynakv_text dynakv_base Qt6::Core)

find_path(YAML_INCLUDE_DIR yaml.h REQUIRED)
find_library(YAML_LIBRARY yaml REQUIRED)
target_include_directories(dynakv_bulk SYSTEM PRIVATE "${YAML_INCLUDE_DIR}")
target_link_libraries(dynakv_bulk PRIVATE "${YAML_LIBRARY}")
