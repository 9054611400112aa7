# The open keys. `display` shows a value, `tables` a collection, and `editing` stores what the user changes.
dynakv_library(dynakv_admin_values
    SOURCES
        display/difference_view.h display/difference_view.cpp
        display/json_folds.h display/json_folds.cpp
        display/syntax.h display/syntax.cpp
        display/syntax_colours.h display/syntax_colours.cpp
        display/value_binary.h
        display/value_cbor.cpp
        display/value_display.h display/value_display.cpp
        display/value_editor.h display/value_editor.cpp
        display/value_editor_gutter.cpp
        display/value_editor_keys.cpp
        display/value_editor_spot.cpp
        display/value_find_bar.h display/value_find_bar.cpp
        display/value_image.h display/value_image.cpp
        display/value_kind.h display/value_kind.cpp
        display/value_kind_button.h display/value_kind_button.cpp
        display/value_lines.h display/value_lines.cpp
        display/value_message_pack.cpp
        display/value_search.h display/value_search.cpp
        display/value_unpack.h display/value_unpack.cpp
        display/value_view.h display/value_view.cpp
        display/value_viewer.h display/value_viewer.cpp
        display/value_viewer_accessible.cpp
        editing/compare_dialog.h editing/compare_dialog.cpp
        editing/comparison_model.h editing/comparison_model.cpp
        editing/edit_writer.h
        editing/edit_writer_rows.cpp
        editing/heap.h editing/heap.cpp
        editing/key_document.h editing/key_document.cpp
        editing/key_writer.h editing/key_writer.cpp
        editing/new_key_dialog.h editing/new_key_dialog.cpp
        editing/tab_memory.h editing/tab_memory.cpp
        editing/undo_stack.h editing/undo_stack.cpp
        editing/value_conflicts.cpp
        editing/value_edit.h editing/value_edit.cpp
        editing/value_files.h editing/value_files.cpp
        editing/value_footer.h editing/value_footer.cpp
        editing/value_header.h editing/value_header.cpp
        editing/value_panel.h editing/value_panel.cpp
        editing/value_saver.h editing/value_saver.cpp
        editing/value_tabs.h editing/value_tabs.cpp
        editing/value_update.cpp
        tables/cell_editor.h tables/cell_editor.cpp
        tables/cell_text.h tables/cell_text.cpp
        tables/collection_model.h tables/collection_model.cpp
        tables/collection_table.h tables/collection_table.cpp
        tables/collection_table_cells.cpp
        tables/length_chart.h tables/length_chart.cpp
        tables/row_change.h tables/row_change.cpp
        tables/row_condition.h tables/row_condition.cpp
        tables/row_dialog.h tables/row_dialog.cpp
        tables/row_editing.h tables/row_editing.cpp
        tables/row_inspector.h tables/row_inspector.cpp
        tables/row_match.h tables/row_match.cpp
        tables/row_reader.h tables/row_reader.cpp
        tables/stream_groups.h tables/stream_groups.cpp
    LINK dynakv_admin_connection ZLIB::ZLIB)
