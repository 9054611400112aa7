# dynakv_options: the compile options of every target of this project. Qt's headers are SYSTEM
# includes, so they give no warnings in spite of the strict options.
add_library(dynakv_options INTERFACE)
target_include_directories(dynakv_options INTERFACE "${CMAKE_SOURCE_DIR}")
target_compile_definitions(dynakv_options INTERFACE
    QT_NO_KEYWORDS QT_NO_CAST_FROM_ASCII QT_NO_CAST_TO_ASCII QT_NO_CAST_FROM_BYTEARRAY
    QT_NO_URL_CAST_FROM_STRING QT_NO_CONTEXTLESS_CONNECT QT_NO_NARROWING_CONVERSIONS_IN_CONNECT
    QT_NO_FOREACH QT_NO_JAVA_STYLE_ITERATORS QT_DISABLE_DEPRECATED_BEFORE=0x060400
    DYNAKV_VERSION="${PROJECT_VERSION}")

if(MSVC)
    target_compile_options(dynakv_options INTERFACE /W4 /permissive- /utf-8
        $<$<BOOL:${DYNAKV_WARNINGS_AS_ERRORS}>:/WX>)
else()
    target_compile_options(dynakv_options INTERFACE
        -Wall -Wextra -Wpedantic -Wconversion -Wsign-conversion -Wshadow -Wold-style-cast
        -Wnon-virtual-dtor -Woverloaded-virtual -Wcast-align -Wdouble-promotion -Wformat=2
        -Wextra-semi -Wimplicit-fallthrough -fno-omit-frame-pointer -fstack-protector-strong
        -Wno-cpp # Debian's Abseil includes <ciso646>, which has a #warning.
        $<$<BOOL:${DYNAKV_WARNINGS_AS_ERRORS}>:-Werror>)
    target_compile_definitions(dynakv_options INTERFACE _GLIBCXX_ASSERTIONS)
    if(APPLE)
        target_compile_definitions(dynakv_options INTERFACE _LIBCPP_HARDENING_MODE=_LIBCPP_HARDENING_MODE_FAST)
    endif()
    if(MINGW)
        # With MinGW the stack protector is a separate library. This option links it.
        target_link_options(dynakv_options INTERFACE -fstack-protector-strong)
        # For std::print and clock_gettime(). The compiler comes without the DLL of winpthreads.
        target_link_libraries(dynakv_options INTERFACE stdc++exp -l:libwinpthread.a)
    endif()
    # Release builds use the same hardening options as Debian packages.
    if(NOT DYNAKV_SANITIZE AND UNIX AND NOT APPLE)
        target_compile_options(dynakv_options INTERFACE
            $<$<CONFIG:Release>:-U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=2 -fstack-clash-protection>)
        target_link_options(dynakv_options INTERFACE $<$<CONFIG:Release>:-Wl,-z,relro,-z,now>)
    endif()
    # g++ reports false uninitialised reads for a moved std::variant, at -O3 and with the thread
    # sanitizer. Debug builds and clang keep the warning, and the address sanitizer finds real errors.
    if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND DYNAKV_SANITIZE)
        target_compile_options(dynakv_options INTERFACE -Wno-maybe-uninitialized)
    elseif(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
        target_compile_options(dynakv_options INTERFACE
            $<$<CONFIG:Release>:-Wno-maybe-uninitialized>)
    endif()
endif()

# g++ spends a sixth of its time collecting garbage. If there is enough memory, it starts that only at 1 GB.
cmake_host_system_information(RESULT memory_mib QUERY TOTAL_PHYSICAL_MEMORY)
cmake_host_system_information(RESULT cores QUERY NUMBER_OF_LOGICAL_CORES)
math(EXPR wanted_mib "${cores} * 1800")
if(DYNAKV_JOIN_SOURCES AND CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND memory_mib GREATER wanted_mib)
    target_compile_options(dynakv_options INTERFACE --param=ggc-min-heapsize=1000000)
endif()

if(DYNAKV_SANITIZE)
    target_compile_options(dynakv_options INTERFACE -fsanitize=${DYNAKV_SANITIZE}
        -fno-sanitize-recover=all)
    target_link_options(dynakv_options INTERFACE -fsanitize=${DYNAKV_SANITIZE})
endif()

# The C++ library of GCC 16 is newer than that of Debian, so each program contains what it uses of it.
# These symbols are hidden, so Qt keeps using the system's library. libgcc stays shared, because a process
# must have only one stack unwinder. A sanitizer needs its shared library from the compiler's directory.
if(LINUX AND CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
    if(DYNAKV_SANITIZE)
        execute_process(COMMAND "${CMAKE_CXX_COMPILER}" -print-file-name=libtsan.so
            OUTPUT_VARIABLE sanitizer_library OUTPUT_STRIP_TRAILING_WHITESPACE)
        file(REAL_PATH "${sanitizer_library}" sanitizer_library)
        cmake_path(GET sanitizer_library PARENT_PATH CMAKE_BUILD_RPATH)
    else()
        target_link_options(dynakv_options INTERFACE -static-libstdc++ LINKER:--exclude-libs,libstdc++.a)
    endif()
endif()

find_program(CCACHE_PROGRAM ccache)
if(CCACHE_PROGRAM AND NOT CMAKE_CXX_COMPILER_LAUNCHER)
    # ccache needs CCACHE_SLOPPINESS and CCACHE_PCH_EXTSUM to store anything that uses a precompiled
    # header. CCACHE_BASEDIR and CCACHE_NOHASHDIR let a second checkout use the cache of the first.
    # CCACHE_DEPEND saves a run of the preprocessor for each source that is not in the cache.
    set(CMAKE_CXX_COMPILER_LAUNCHER "${CMAKE_COMMAND}" -E env
        CCACHE_SLOPPINESS=pch_defines,time_macros,include_file_mtime,include_file_ctime
        "CCACHE_BASEDIR=${CMAKE_SOURCE_DIR}" CCACHE_NOHASHDIR=true CCACHE_PCH_EXTSUM=true CCACHE_DEPEND=true
        "${CCACHE_PROGRAM}")
endif()
