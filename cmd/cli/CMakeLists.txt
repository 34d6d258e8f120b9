# What commands share: reading arguments, printing results.
find_package(fmt REQUIRED)
find_package(yaml-cpp REQUIRED)
pkg_check_modules(ABSL_STRINGS REQUIRED IMPORTED_TARGET absl_strings)
# Without RE2's compile flags: -pthread does not go with the precompiled header.
pkg_check_modules(RE2 REQUIRED re2)
kronika_library(kronika_cli
  SOURCES acl_words.cc arguments.cc client_arguments.cc client_properties.cc health.cc health_view.cc interrupt.cc jaas.cc
    lockout_question.cc name_filter.cc offsets_deletion.cc profiles.cc small_files.cc watch.cc terminal/input_lines.cc
    terminal/output.cc terminal/password_input.cc terminal/printable.cc terminal/progress.cc terminal/question.cc terminal/time_text.cc
    terminal/wait_notice.cc terminal/yaml_text.cc offset_reset.cc tiering_loss.cc
  DEPS kronika_client kronika_lockout kronika_metadata kronika_config fmt::fmt)
target_link_libraries(kronika_cli PRIVATE PkgConfig::ABSL_STRINGS yaml-cpp ${RE2_LINK_LIBRARIES})
