# Widgets and colours that several windows use.
dynakv_library(dynakv_admin_widgets
    SOURCES
        banner.h banner.cpp
        empty_state.h empty_state.cpp
        expiry_field.h expiry_field.cpp
        expiry_popover.h expiry_popover.cpp
        icon.h icon.cpp
        parts.h parts.cpp
        pill.h pill.cpp
        text_label.h text_label.cpp
        tokens.h tokens.cpp
        row_table.h row_table.cpp
        cluster_colour.h cluster_colour.cpp
    LINK dynakv_admin_models Qt6::Widgets)
target_link_libraries(dynakv_admin_widgets PRIVATE Qt6::Svg)
