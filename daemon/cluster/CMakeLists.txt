# The cluster protocol over TCP: frames, links, and the thread that runs core::Node.
dynakv_library(dynakv_cluster
    SOURCES
        background_pacer.h background_pacer.cpp
        backlog.h backlog.cpp
        cbor_fields.h cbor_fields.cpp
        change_follower.h change_follower.cpp
        change_source.h change_source.cpp
        dial_pool.h dial_pool.cpp
        erasure_compactor.h erasure_compactor.cpp
        frame_codec.h frame_codec.cpp
        group_in_parts.h group_in_parts.cpp
        link.h link.cpp
        listing_worker.h listing_worker.cpp
        link_cipher.h link_cipher.cpp
        message_codec.h message_codec.cpp
        message_fields.h message_fields.cpp
        node_clock.h
        node_driver.h node_driver.cpp
        node_service.h node_service.cpp
        note_relay.h note_relay.cpp
        persisted_state_codec.h persisted_state_codec.cpp
        send_queue.h send_queue.cpp
        socket_options.h socket_options.cpp
        transport.h transport.cpp
        write_window.h write_window.cpp
    LINK dynakv_core dynakv_net dynakv_table dynakv_storage Qt6::Core Qt6::Network OpenSSL::SSL)
if(WIN32)
    target_link_libraries(dynakv_cluster PRIVATE ws2_32)
endif()
