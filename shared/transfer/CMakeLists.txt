# The file format of an export: keys and values as lines of JSON.
dynakv_library(dynakv_transfer
    SOURCES
        export_file.h export_file.cpp
        export_line.h export_line.cpp
        export_sequence.h export_sequence.cpp
        foreign_snapshot.h foreign_snapshot.cpp
        future_entries.h future_entries.cpp
        gzip_source.h gzip_source.cpp
        import_source.h import_source.cpp
        json_objects.h json_objects.cpp
        sha256.h sha256.cpp
        spool.h spool.cpp
    LINK dynakv_text dynakv_base Qt6::Core OpenSSL::Crypto ZLIB::ZLIB)
