# The Cluster page: the picture of the nodes, the map of the partitions, and the panels beside them.
dynakv_library(dynakv_admin_cluster
    SOURCES
        add_node_dialog.h add_node_dialog.cpp
        busiest_panel.h busiest_panel.cpp
        cluster_banner.h cluster_banner.cpp
        cluster_history.h cluster_history.cpp
        cluster_page.h cluster_page.cpp
        cluster_state.h cluster_state.cpp
        cluster_verdict.cpp
        data_panel.h data_panel.cpp
        join_command.h join_command.cpp
        member_table.h member_table.cpp
        node_card.h node_card.cpp
        node_layout.h node_layout.cpp
        node_panel.h node_panel.cpp
        node_picture.h node_picture.cpp
        partition_map.h partition_map.cpp
        totals_row.h totals_row.cpp
    LINK dynakv_admin_bulk dynakv_console)
