# Whatever shows a value or edits it: recognizing formats, converting them to text, and the widgets.
dynakv_library(dynakv_admin_values
    SOURCES
        cell_editor.h cell_editor.cpp
        collection_table.h collection_table.cpp collection_table_cells.cpp
        difference_view.h difference_view.cpp
        json_folds.h json_folds.cpp
        syntax.h syntax.cpp
        syntax_colours.h syntax_colours.cpp
        value_binary.h value_cbor.cpp value_message_pack.cpp
        value_display.h value_display.cpp
        value_editor.h value_editor.cpp value_editor_gutter.cpp value_editor_keys.cpp value_editor_spot.cpp
        value_find_bar.h value_find_bar.cpp
        value_image.h value_image.cpp
        value_kind.h value_kind.cpp
        value_kind_button.h value_kind_button.cpp
        value_lines.h value_lines.cpp
        value_search.h value_search.cpp
        value_unpack.h value_unpack.cpp
        value_view.h value_view.cpp
        value_viewer.h value_viewer.cpp value_viewer_accessible.cpp
    LINK dynakv_admin_widgets dynakv_admin_models dynakv_bulk dynakv_client dynakv_text Qt6::Widgets ZLIB::ZLIB)
