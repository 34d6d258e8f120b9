kronika_test(property_assignors LAYER property
  SOURCES assignors_test.cc
  DEPS kronika_group_state rapidcheck)
