if(WIN32)
    set(platform_sources stop_signals_windows.cpp)
    # The macros of windows.h must not reach other sources.
    set_source_files_properties(terminal.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
else()
    set(platform_sources stop_signals_unix.cpp)
endif()

# What the programs of the command line share: options, configuration files, signals, terminal, exit codes.
dynakv_library(dynakv_console
    SOURCES
        address.h address.cpp
        command_line.h command_line.cpp
        config_file.h config_file.cpp
        core_dumps.h core_dumps.cpp
        exit_code.h
        help_text.h help_text.cpp
        stop_signals.h ${platform_sources}
        environment.h environment.cpp
        terminal.h terminal.cpp
    LINK dynakv_base Qt6::Core Qt6::Network)
