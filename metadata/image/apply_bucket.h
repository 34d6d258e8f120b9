// Applying what concerns the bucket. Private to Apply() of image.h, whose rules hold here.
#pragma once

#include "metadata/image/image.h"

namespace kronika::metadata {

Status ApplyRecord(Image& next, const BucketMarked& record);
Status ApplyRecord(Image& next, const BucketClaimed& record);
Status ApplyRecord(Image& next, const FolderEmptied& record);
Status ApplyRecord(Image& next, const ClaimEnded& record);

Status AdoptOrigins(Image& next, const Topic& created);
void ReleaseFolders(Image& next, const Topic& deleted);

}  // namespace kronika::metadata
