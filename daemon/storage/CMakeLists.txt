# storage.db: the record codec for file, wire and backup, the file, and the thread that writes it.
dynakv_library(dynakv_storage
    SOURCES
        base_index.h base_index.cpp
        base_loader.h base_loader.cpp
        byte_io.h
        commit.h
        crc32c.h crc32c.cpp
        data_paths.h
        disk_reserve.h disk_reserve.cpp
        file_keeper.h
        file_walk.h file_walk.cpp
        frame_codec.h frame_codec.cpp
        frame_reader.h frame_reader.cpp
        memory_backup.h memory_backup.cpp
        merged_files.h merged_files.cpp
        record_codec.h record_codec.cpp
        recovery.h recovery.cpp
        rescue.h rescue.cpp
        rewrite_pacer.h rewrite_pacer.cpp
        snapshot_writer.h snapshot_writer.cpp
        storage_engine.h storage_engine.cpp
        storage_jobs.h storage_jobs.cpp
        storage_worker.h storage_worker.cpp
        superblock.h superblock.cpp
    LINK dynakv_store dynakv_core dynakv_base Qt6::Core Threads::Threads)
