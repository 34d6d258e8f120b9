# What the controller's broker uploads for a restore, beside the batches.
kronika_library(kronika_surveyor
  SOURCES image_survey.cc gathering.cc loop_gate.cc surveyor.cc claim_preview.cc
  DEPS kronika_backup_bucket kronika_broker)
kronika_optimize_less(kronika_surveyor)
