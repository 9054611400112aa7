# storage.db: the record codec for file and wire, the file, and the thread that writes it.
dynakv_library(dynakv_storage
    SOURCES
        commit.h
        data_paths.h
        disk_reserve.h disk_reserve.cpp
        file_keeper.h
        storage_engine.h storage_engine.cpp
        storage_worker.h storage_worker.cpp
        compaction/rewrite_pacer.h compaction/rewrite_pacer.cpp
        compaction/snapshot_writer.h compaction/snapshot_writer.cpp
        compaction/storage_jobs.h compaction/storage_jobs.cpp
        format/base_index.h format/base_index.cpp
        format/byte_io.h
        format/crc32c.h format/crc32c.cpp
        format/frame_codec.h format/frame_codec.cpp
        format/frame_reader.h format/frame_reader.cpp
        format/record_codec.h format/record_codec.cpp
        format/superblock.h format/superblock.cpp
        recovery/base_loader.h recovery/base_loader.cpp
        recovery/file_walk.h recovery/file_walk.cpp
        recovery/merged_files.h recovery/merged_files.cpp
        recovery/record_removal.h recovery/record_removal.cpp
        recovery/recovery.h recovery/recovery.cpp
        recovery/rescue.h recovery/rescue.cpp
    LINK dynakv_table dynakv_core dynakv_base Qt6::Core Threads::Threads)
