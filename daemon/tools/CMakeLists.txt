# The work on a node's files beside the storage engine: `verify`, `recover`, `export`, `set-aside`, and
# the files of doubtful and of imported keys.
dynakv_library(dynakv_tools
    SOURCES
        doubtful_keys.h doubtful_keys.cpp
        file_commands.h file_commands.cpp
        file_erasure.h file_erasure.cpp
        file_export.cpp
        file_options.h
        key_import.h key_import.cpp
        stored_trees.h stored_trees.cpp
    LINK dynakv_cluster dynakv_storage dynakv_console dynakv_transfer)
