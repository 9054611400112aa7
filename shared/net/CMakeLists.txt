# Socket calls and name lookups that Qt does not offer.
dynakv_library(dynakv_net
    SOURCES
        name_lookup.h name_lookup.cpp
        native_socket.h native_socket.cpp
    LINK dynakv_base Qt6::Core Qt6::Network)
if(WIN32)
    target_link_libraries(dynakv_net PRIVATE ws2_32)
endif()
