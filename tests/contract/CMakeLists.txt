# ctest does not run this program, because it needs the tools that run.sh installs. All builds but the
# release build compile it, so that it keeps compiling.
qt_add_executable(tst_contract tst_contract.cpp prism_proxy.h prism_proxy.cpp)
target_link_libraries(tst_contract PRIVATE dynakv_options dynakv_process_support dynakv_api_checks Qt6::Test)
dynakv_precompile(tst_contract)
set_target_properties(tst_contract PROPERTIES EXCLUDE_FROM_ALL $<CONFIG:Release>)
