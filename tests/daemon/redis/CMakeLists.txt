# tests/redis compares the replies with those of Redis. These tests cover what Redis does not have.
dynakv_tests(redis_tests
    TESTS tst_collections tst_command_reader tst_redis_session tst_scripts tst_redis_connection
          tst_sentinel tst_pipeline_order tst_publishing
          tst_missing_key_watch tst_refusals tst_several_keys
    SOURCES stepped_node.h stepped_node.cpp
    LINK dynakv_redis dynakv_rest_test_support
    LABELS unit threads)
