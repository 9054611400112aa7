# The connection to a cluster, and the open key.
dynakv_library(dynakv_admin_session
    SOURCES
        key_document.h key_document.cpp
        key_writer.h key_writer.cpp
        last_change.h last_change.cpp
        connections.h connections.cpp
        deleted_keys.h deleted_keys.cpp
        session.h session.cpp
        heap.h heap.cpp
        readable_keys.h readable_keys.cpp
        row_writer.h row_writer.cpp
        sample_cluster.h sample_cluster.cpp
        sample_data.h sample_data.cpp
        user_writes.h user_writes.cpp
        value_previews.h value_previews.cpp
    LINK dynakv_admin_models dynakv_client Qt6::Network)
