# The pages of the main window.
dynakv_library(dynakv_admin_views
    SOURCES
        browser_page.h browser_page.cpp browser_menu.cpp
        changes_page.h changes_page.cpp
        connect_page.h connect_page.cpp
        folder_choice.h folder_choice.cpp
        folder_panel.h folder_panel.cpp
        header_bar.h header_bar.cpp
        history_panel.h history_panel.cpp
        key_actions.h key_actions.cpp
        key_delegate.h key_delegate.cpp
        key_panel.h key_panel.cpp key_panel_layout.cpp
        key_tree.h key_tree.cpp
        key_view.h key_view.cpp
        main_window.h main_window.cpp main_menus.cpp
        place_bar.h place_bar.cpp
        row_editing.h row_editing.cpp
        value_files.h value_files.cpp
        value_panel.h value_panel.cpp
        value_saver.h value_saver.cpp value_conflicts.cpp
        value_tabs.h value_tabs.cpp
    LINK dynakv_admin_cluster dynakv_admin_dialogs dynakv_admin_values dynakv_admin_widgets dynakv_admin_session
        dynakv_admin_models dynakv_admin_redis_console dynakv_commit dynakv_transfer Qt6::Widgets)
