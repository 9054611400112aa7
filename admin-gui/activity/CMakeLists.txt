# The Activity page: channels, slow requests, clients, the load of the last hour, and the memory.
dynakv_library(dynakv_admin_activity
    SOURCES
        activity_page.h activity_page.cpp
        channels_panel.h channels_panel.cpp
        clients_panel.h clients_panel.cpp
        live_panel.h live_panel.cpp
        load_panel.h load_panel.cpp
        memory_panel.h memory_panel.cpp
        share_list.h share_list.cpp
        slow_panel.h slow_panel.cpp
    LINK dynakv_admin_values)
