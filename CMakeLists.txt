cmake_minimum_required(VERSION 4.4)
project(DynaKV VERSION 0.3.0 LANGUAGES CXX)

set(oldest_gcc 16)
if(MINGW)
    set(oldest_gcc 15) # conda-forge has no newer compiler for Windows.
endif()
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS oldest_gcc)
    message(FATAL_ERROR
        "DynaKV needs GCC ${oldest_gcc} or newer, but ${CMAKE_CXX_COMPILER} is ${CMAKE_CXX_COMPILER_VERSION}.")
endif()

set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF) # There are no modules, and the scan reads each source once more.
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)

option(DYNAKV_BUILD_ADMIN "Build the desktop application dynakv-admin" ON)
option(DYNAKV_BUILD_TESTS "Build the tests" ON)
option(DYNAKV_BUILD_FUZZERS "Build the libFuzzer targets (clang only)" OFF)
option(DYNAKV_WARNINGS_AS_ERRORS "Treat warnings as errors" ON)
set(DYNAKV_SANITIZE "" CACHE STRING "Sanitizers: empty, 'address,undefined' or 'thread'")

list(APPEND CMAKE_MODULE_PATH "${CMAKE_CURRENT_SOURCE_DIR}/cmake")
include(GNUInstallDirs)
include(DynakvCommit)
include(DynakvOptions)
include(DynakvTargets)

find_package(Qt6 6.4 REQUIRED COMPONENTS Core Network HttpServer)
if(DYNAKV_BUILD_ADMIN)
    find_package(Qt6 6.4 REQUIRED COMPONENTS Gui Widgets Svg)
endif()
find_package(OpenSSL 3.0 REQUIRED)
find_package(Threads REQUIRED)
find_package(ZLIB REQUIRED)
qt_standard_project_setup()
set(CMAKE_AUTOUIC OFF) # No forms: the windows are laid out in code.
set(CMAKE_AUTOGEN_ORIGIN_DEPENDS OFF) # A library compiles without waiting for those that it links.

add_subdirectory(shared)
add_subdirectory(daemon)
add_subdirectory(clients/cli)
if(DYNAKV_BUILD_ADMIN)
    add_subdirectory(admin-gui)
endif()
if(DYNAKV_BUILD_TESTS)
    enable_testing()
    find_package(Qt6 6.4 REQUIRED COMPONENTS Test)
    add_subdirectory(tests)
endif()
if(DYNAKV_BUILD_FUZZERS)
    add_subdirectory(tests/fuzz)
endif()
add_subdirectory(installer)
