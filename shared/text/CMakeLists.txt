# Strict readers for texts from outside: JSON, numbers, header fields and chunked bodies. Also the
# layout of JSON, and the differences between texts.
dynakv_library(dynakv_text
    SOURCES
        chunked_decoder.h chunked_decoder.cpp
        byte_search.h byte_search.cpp
        collection.h collection.cpp
        collection_parts.h collection_parts.cpp
        collection_text.h collection_text.cpp
        field_text.h field_text.cpp
        json_fault.h json_fault.cpp
        json_text.h json_text.cpp
        search_text.h search_text.cpp
        line_diff.h line_diff.cpp
        member_reader.h member_reader.cpp
        merge_patch.h merge_patch.cpp
        name_scopes.h
        redis_words.h redis_words.cpp
        report_readers.h report_readers.cpp
        score_text.h
        stream_row.h
        strict_json.h strict_json.cpp json_string.cpp
        typed_value.h typed_value.cpp
    LINK dynakv_base Qt6::Core)
if(DYNAKV_SANITIZE MATCHES "undefined")
    # RapidJSON 1.1 adds to the null pointer of a stack that is still empty.
    set_source_files_properties(collection.cpp strict_json.cpp json_string.cpp PROPERTIES
        COMPILE_OPTIONS -fno-sanitize=pointer-overflow)
endif()
