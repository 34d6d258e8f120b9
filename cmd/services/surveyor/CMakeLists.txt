# What the controller's broker uploads for a restore, beside the batches.
kronika_library(kronika_surveyor
  SOURCES image_survey.cc gathering.cc surveyor.cc claim_preview.cc
  DEPS kronika_backup_bucket kronika_service_host)
kronika_optimize_less(kronika_surveyor)
