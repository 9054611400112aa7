dynakv_library(dynakv_admin_dialogs
    SOURCES
        bulk_job.h bulk_job.cpp
        bulk_questions.h bulk_questions.cpp
        preview_dialog.h preview_dialog.cpp
        command_palette.h command_palette.cpp
        history_dialogs.h history_dialogs.cpp
        export_dialog.h export_dialog.cpp
        matches_dialog.h matches_dialog.cpp
        progress_dialog.h progress_dialog.cpp
        new_key_dialog.h new_key_dialog.cpp
        question_dialog.h question_dialog.cpp
        row_dialog.h row_dialog.cpp
        connection_dialog.h connection_dialog.cpp
        compare_dialog.h compare_dialog.cpp
        token_dialog.h token_dialog.cpp
    LINK dynakv_bulk dynakv_admin_values dynakv_admin_widgets dynakv_admin_session dynakv_admin_models Qt6::Widgets)
