# The data behind the lists and tables. It needs neither a window nor a network.
dynakv_library(dynakv_admin_models
    SOURCES
        cell_text.h cell_text.cpp
        cluster_history.h cluster_history.cpp
        cluster_state.h cluster_state.cpp cluster_verdict.cpp
        collection_model.h collection_model.cpp
        comparison_model.h comparison_model.cpp
        display_text.h display_text.cpp
        folder.h folder.cpp
        folder_model.h folder_model.cpp folder_cells.cpp
        key_filter.h key_filter.cpp
        key_finder.h key_finder.cpp
        key_kind.h key_kind.cpp
        key_model.h key_model.cpp
        key_rows.h key_rows.cpp
        key_selector.h
        key_suggestions.h key_suggestions.cpp
        member_model.h member_model.cpp
        place.h place.cpp
        place_keys.h place_keys.cpp
        plan_model.h plan_model.cpp
        row_change.h row_change.cpp
        row_condition.h row_condition.cpp
        row_match.h row_match.cpp
        sorted_keys.h sorted_keys.cpp
        value_edit.h value_edit.cpp value_update.cpp
        value_preview.h value_preview.cpp
    LINK dynakv_base dynakv_bulk dynakv_client dynakv_text Qt6::Core)
