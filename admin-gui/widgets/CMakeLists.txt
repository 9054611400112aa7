# Widgets, colours and texts that several features use.
dynakv_library(dynakv_admin_widgets
    SOURCES
        banner.h banner.cpp
        chart.h chart.cpp
        cluster_colour.h cluster_colour.cpp
        display_text.h display_text.cpp
        empty_state.h empty_state.cpp
        expiry_field.h expiry_field.cpp
        expiry_popover.h expiry_popover.cpp
        icon.h icon.cpp
        parts.h parts.cpp
        pill.h pill.cpp
        progress_dialog.h progress_dialog.cpp
        question_dialog.h question_dialog.cpp
        row_table.h row_table.cpp
        text_label.h text_label.cpp
        tokens.h tokens.cpp
    LINK dynakv_base dynakv_client dynakv_text Qt6::Widgets)
target_link_libraries(dynakv_admin_widgets PRIVATE Qt6::Svg)
