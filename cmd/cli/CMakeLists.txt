# What commands share: reading arguments, printing results.
kronika_sources(kronika_cmd
  acl_words.cc arguments.cc client_arguments.cc interrupt.cc lockout_question.cc
  name_filter.cc offsets_deletion.cc profiles.cc small_files.cc watch.cc terminal/input_lines.cc terminal/output.cc
  terminal/password_input.cc terminal/printable.cc terminal/progress.cc terminal/question.cc terminal/wait_notice.cc
  terminal/progress_line.cc terminal/units.cc terminal/yaml_text.cc tiering_loss.cc registry_arguments.cc topic_error.cc)
