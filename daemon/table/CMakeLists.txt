find_package(absl REQUIRED)

# The in-memory table: what every node holds of the key space.
dynakv_library(dynakv_table
    SOURCES
        change_ring.h change_ring.cpp
        database_counts.h
        expiry_index.h expiry_index.cpp
        key_index.h key_index.cpp
        listing.h
        listing_merge.h listing_merge.cpp
        lock_index.h
        packed_record.h packed_record.cpp
        partition.h partition.cpp
        record_pool.h record_pool.cpp
        redis_effect.h redis_effect.cpp
        shared_mutex.h
        table.h table.cpp
        table_impl.h
        table_loader.h table_loader.cpp
        table_views.cpp
        watch_demand.h watch_demand.cpp
    LINK dynakv_core dynakv_base dynakv_text Qt6::Core absl::btree)
