# What the controller's broker uploads for a restore, beside the batches.
kronika_sources(kronika_services UNIT services image_survey.cc gathering.cc surveyor.cc claim_preview.cc)
