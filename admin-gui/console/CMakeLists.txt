# The drawer for Redis commands. Begin with console.h.
dynakv_library(dynakv_admin_redis_console
    SOURCES
        command_field.h command_field.cpp
        command_hints.h command_hints.cpp
        completion.h completion.cpp
        console.h console.cpp
        console_drawer.h console_drawer.cpp
        line_history.h line_history.cpp
        reply_text.h reply_text.cpp
    LINK dynakv_admin_connection)
