// JournalParts: what a Journal consists of. The opening fills it, and hands it to the Journal.
//
// Called on the journal's loop. Completions under way hold it weakly (JournalSpace::Guard).
#pragma once

#include "wal/journal/journal_rewriter.h"

namespace kronika::wal {

struct JournalParts : JournalSpace {
  JournalParts(JournalSeams seams, JournalOptions options_in)
      : JournalSpace(seams, std::move(options_in)), writer(*this, reader, seams.log) {}

  JournalReader reader{*this};
  JournalWriter writer;
  JournalRewriter rewriter{*this, writer};
};

}  // namespace kronika::wal
