kronika_test(property_test assignors_test.cc)
