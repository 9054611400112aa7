# An HTTP and TLS server that knows nothing of the store. Begin with server.h.
dynakv_library(dynakv_http
    SOURCES
        access_log.h access_log.cpp
        activity.h activity.cpp
        audit_log.h audit_log.cpp
        client.h client.cpp
        client_socket.h client_socket.cpp
        connection.h connection.cpp connection_streams.cpp
        connection_metrics.h
        worker.h worker.cpp
        server_config.h
        head_parser.h head_parser.cpp
        host_rule.h host_rule.cpp
        http_message.h http_message.cpp
        problem_response.h problem_response.cpp
        qt_router.h qt_router.cpp
        request_reader.h request_reader.cpp
        server.h server.cpp
        service.h
        socket_poller.h socket_poller.cpp
        space_saving.h space_saving.cpp
        tls_identity.h tls_identity.cpp
        tls_session.h tls_session.cpp
    LINK dynakv_base dynakv_net dynakv_security dynakv_text Qt6::Network OpenSSL::SSL)
if(DYNAKV_MINIMAL_QT)
    target_compile_definitions(dynakv_http PUBLIC DYNAKV_MINIMAL_QT)
else()
    target_link_libraries(dynakv_http PUBLIC Qt6::HttpServer)
endif()
if(WIN32)
    target_link_libraries(dynakv_http PRIVATE ws2_32)
endif()
