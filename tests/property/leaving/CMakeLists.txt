kronika_test(property_test leaving_test.cc)
