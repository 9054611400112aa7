# The connection to a cluster, its places and its rights, and the sample cluster. Begin with session.h.
dynakv_library(dynakv_admin_connection
    SOURCES
        connect_page.h connect_page.cpp
        connection_dialog.h connection_dialog.cpp
        connections.h connections.cpp
        key_filter.h key_filter.cpp
        key_kind.h key_kind.cpp
        key_rows.h key_rows.cpp
        member_model.h member_model.cpp
        place.h place.cpp
        private_file.h private_file.cpp
        readable_keys.h readable_keys.cpp
        sample_cluster.h sample_cluster.cpp
        sample_data.h sample_data.cpp
        session.h session.cpp
        token_dialog.h token_dialog.cpp
        user_writes.h user_writes.cpp
        value_preview.h value_preview.cpp
        value_previews.h value_previews.cpp
    LINK dynakv_admin_widgets dynakv_bulk dynakv_client Qt6::Network)
