// MetadataView: the newest metadata image of this broker, for code that only reads it.
#pragma once

#include "metadata/image/image.h"

namespace kronika::broker {

class MetadataView {
 public:
  virtual ~MetadataView() = default;
  // Never null.
  virtual metadata::ImagePtr Image() const = 0;
};

}  // namespace kronika::broker
