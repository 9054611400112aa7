# These two tests need only Python. run.sh runs the others too.
find_program(DYNAKV_PYTHON python3)
if(DYNAKV_PYTHON AND CMAKE_SYSTEM_NAME STREQUAL "Linux")
    add_test(NAME tst_python_client COMMAND "${DYNAKV_PYTHON}" "${CMAKE_CURRENT_SOURCE_DIR}/tst_clients.py" Python)
    add_test(NAME tst_web_pages COMMAND "${DYNAKV_PYTHON}" "${CMAKE_CURRENT_SOURCE_DIR}/tst_web_pages.py")
    set_tests_properties(tst_python_client tst_web_pages PROPERTIES
        LABELS integration TIMEOUT 600 COST 1000 SKIP_RETURN_CODE 77 ENVIRONMENT_MODIFICATION
        "PATH=path_list_prepend:$<TARGET_FILE_DIR:dynakvd>;PATH=path_list_prepend:$<TARGET_FILE_DIR:dynakv>")
endif()
