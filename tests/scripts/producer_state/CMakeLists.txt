kronika_test(script_test script_test.cc)
