# The cluster protocol over TCP: frames, links, and the thread that runs core::Node.
dynakv_library(dynakv_cluster
    SOURCES
        wire/cbor_fields.h wire/cbor_fields.cpp
        wire/frame_codec.h wire/frame_codec.cpp
        wire/message_codec.h wire/message_codec.cpp
        wire/message_fields.h wire/message_fields.cpp
        wire/persisted_state_codec.h wire/persisted_state_codec.cpp
        transport/backlog.h transport/backlog.cpp
        transport/dial_pool.h transport/dial_pool.cpp
        transport/link.h transport/link.cpp
        transport/link_cipher.h transport/link_cipher.cpp
        transport/node_clock.h
        transport/send_queue.h transport/send_queue.cpp
        transport/socket_options.h transport/socket_options.cpp
        transport/transport.h transport/transport.cpp
        driver/background_pacer.h driver/background_pacer.cpp
        driver/change_follower.h driver/change_follower.cpp
        driver/change_source.h driver/change_source.cpp
        driver/erasure_compactor.h driver/erasure_compactor.cpp
        driver/group_in_parts.h driver/group_in_parts.cpp
        driver/joined_reads.h driver/joined_reads.cpp
        driver/listing_worker.h driver/listing_worker.cpp
        driver/node_driver.h driver/node_driver.cpp
        driver/node_service.h driver/node_service.cpp
        driver/note_relay.h driver/note_relay.cpp
        driver/write_window.h driver/write_window.cpp
    LINK dynakv_core dynakv_net dynakv_pages dynakv_table dynakv_storage Qt6::Core Qt6::Network OpenSSL::SSL)
if(WIN32)
    target_link_libraries(dynakv_cluster PRIVATE ws2_32)
endif()
