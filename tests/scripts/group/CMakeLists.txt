kronika_test(script_test script_test.cc group_script.cc)
