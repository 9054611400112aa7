# Changes of many keys, with their previews, and exports.
dynakv_library(dynakv_admin_bulk
    SOURCES
        bulk_job.h bulk_job.cpp
        bulk_questions.h bulk_questions.cpp
        export_dialog.h export_dialog.cpp
        matches_dialog.h matches_dialog.cpp
        plan_model.h plan_model.cpp
        preview_dialog.h preview_dialog.cpp
    LINK dynakv_admin_values dynakv_transfer)
