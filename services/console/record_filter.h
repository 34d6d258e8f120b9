// RecordFilter: which records the list of a topic shows for the text in its filter.
//
// A record matches if it contains the text: in its bytes, or as the list shows it. If the text
// reads as comparisons (comparison.h), a record for which all of them hold matches too.
//
// A thread of the console; blocking. Invariant: if a value could be searched only as bytes, a note
// says why, so an empty list can be trusted.
#pragma once

#include <string>
#include <vector>

#include "services/console/comparison.h"
#include "services/console/form.h"
#include "services/console/record_decoder.h"

namespace kronika::web {

class RecordFilter {
 public:
  // With filter, keys and topic of the form. After `deadline` it searches only bytes.
  RecordFilter(const Form& form, Inquiry& inquiry, client::Moment deadline);

  bool Matches(const wal::RecordView& record);
  // Sets "comparisons": how the text was understood, and whether any record had each field.
  void Describe(Json& out) const;

 private:
  struct Condition {
    Comparison comparison;
    bool field_was_seen = false;
  };
  bool MatchesBytes(const wal::RecordView& record) const;
  bool MatchesDecoded(const Excerpt& part) const;
  bool MatchesFields(const RecordExcerpt& record);
  // If so, it leaves a note.
  bool IsOutOfTime();
  void NoteUnsearched(const std::string& why);

  Inquiry& inquiry_;
  const client::Moment deadline_;
  const bool is_empty_;
  const Filter text_;
  const std::string hex_bytes_;  // what the text means as hex; empty: it is none
  const std::string key_format_;
  std::vector<Condition> conditions_;
  ExcerptLimits limits_;
  RecordDecoder decoder_;
  bool noted_ = false;
};

}  // namespace kronika::web
