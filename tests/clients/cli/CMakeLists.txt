dynakv_tests(cli_tests
    TESTS
        tst_cli_values tst_cluster_report tst_command_help tst_import_progress
        tst_late_renewal tst_redis_import tst_session_values tst_target tst_transfer_pace
    LINK dynakv_cli dynakv_sim_disk dynakv_fake_cluster)
