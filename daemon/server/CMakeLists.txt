# What the ports for REST and Redis share: threads, sockets, TLS, tokens, limits and logs. It knows no
# protocol, and nothing of the store. Begin with server.h.
dynakv_library(dynakv_server
    SOURCES
        access_log.h access_log.cpp
        activity.h activity.cpp
        audit_log.h audit_log.cpp
        client.h client.cpp
        client_socket.h client_socket.cpp
        connection_metrics.h
        protocol.h
        server.h server.cpp
        server_config.h
        socket_poller.h socket_poller.cpp
        space_saving.h space_saving.cpp
        tls_identity.h tls_identity.cpp
        tls_session.h tls_session.cpp
        worker.h worker.cpp
    LINK dynakv_base dynakv_net dynakv_security Qt6::Network OpenSSL::SSL)
if(WIN32)
    target_link_libraries(dynakv_server PRIVATE ws2_32)
endif()
