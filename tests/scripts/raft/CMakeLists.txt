kronika_test(script_test script_test.cc script_cluster.cc script_network.cc script_replicas.cc script_storage.cc)
# The cases are listed when the binary is built into a test run, so a new file needs no list.
