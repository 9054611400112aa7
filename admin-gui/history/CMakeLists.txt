# The earlier versions of keys, and the changes as they happen.
dynakv_library(dynakv_admin_history
    SOURCES
        changes_page.h changes_page.cpp
        deleted_keys.h deleted_keys.cpp
        history_dialogs.h history_dialogs.cpp
        history_panel.h history_panel.cpp
    LINK dynakv_admin_values)
