# The Keys page: the list and the folders, and the commands for selected keys.
dynakv_library(dynakv_admin_keys
    SOURCES
        browser_menu.cpp
        browser_page.h browser_page.cpp
        folder.h folder.cpp
        folder_cells.cpp
        folder_choice.h folder_choice.cpp
        folder_model.h folder_model.cpp
        folder_panel.h folder_panel.cpp
        key_actions.h key_actions.cpp
        key_delegate.h key_delegate.cpp
        key_finder.h key_finder.cpp
        key_model.h key_model.cpp
        key_panel.h key_panel.cpp
        key_panel_layout.cpp
        key_selector.h
        key_suggestions.h key_suggestions.cpp
        key_tree.h key_tree.cpp
        key_view.h key_view.cpp
        place_bar.h place_bar.cpp
        place_keys.h place_keys.cpp
        sorted_keys.h sorted_keys.cpp
    LINK dynakv_admin_bulk dynakv_admin_history)
