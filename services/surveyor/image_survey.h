// The part of a survey that the metadata holds: all but offsets. Pure; any thread.
#pragma once

#include "metadata/image/image.h"
#include "services/backup/bucket/stored_survey.h"
#include "services/backup/bucket/survey_names.h"

namespace kronika::surveyor {

// With the defaults for topics that are in force on `broker`. Topics that are internal, deleted or
// being restored are left out.
backup::StoredSurvey SurveyOf(const metadata::Image& image, BrokerId broker,
                              const metadata::ConfigMap& node_defaults);

// The claim and generation under which the cluster uploads its surveys.
backup::SurveyName::History HistoryOf(const metadata::Image& image);

// The configs that the registry's _schemas lacks to be uploaded promptly. None unless another topic
// is tiered. A value that is set on the topic itself is never replaced.
metadata::ConfigMap MissingUploadConfigsOfSchemas(const metadata::Image& image, BrokerId broker,
                                                  const metadata::ConfigMap& node_defaults);

}  // namespace kronika::surveyor
