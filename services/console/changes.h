// The changes that the console makes: each answers one route below /console/api/, as a view does.
//
// A thread of the console; blocking. The caller has asked WhyNoChanges() of access.h. The brokers
// check the visitor's rights. What destroys needs `confirm`, the name of its topic or group.
// An id is that of the topic which the page showed: its name may be another topic's by now.
// After kInvalidArgument, kNotFound, kAlreadyExists and kDenied nothing was changed.
#pragma once

#include "services/console/views.h"

namespace kronika::web {

// topic, partitions, replicas; the pairs are configs.
Status CreateTopic(const Question& question, Inquiry& inquiry, Json& out);
// topic, id, confirm; the pairs are configs, and one without a value returns to its default.
Status AlterTopic(const Question& question, Inquiry& inquiry, Json& out);
// topic, id, confirm, partitions: their new number.
Status AddPartitions(const Question& question, Inquiry& inquiry, Json& out);
// topic, id, confirm.
Status DeleteTopic(const Question& question, Inquiry& inquiry, Json& out);
// id; topic: the name that it gets.
Status UndeleteTopic(const Question& question, Inquiry& inquiry, Json& out);
// One pair: the name of the policy, and its rules (none removes it).
Status SetTopicPolicy(const Question& question, Inquiry& inquiry, Json& out);
// topic, partition or partitioner, key, text, tombstone; the pairs are headers. key_schema and
// value_schema are "VERSION" or "VERSION:MESSAGE" to encode with, or "text"; a part whose subject
// exists needs one of these.
Status WriteRecord(const Question& question, Inquiry& inquiry, Json& out);
// Changes nothing. group, topic, partition; from and at as for records.
Status PreviewReset(const Question& question, Inquiry& inquiry, Json& out);
// group, confirm; a pair for each topic of the preview, with "ID:PARTITION.OFFSET_...".
Status ResetOffsets(const Question& question, Inquiry& inquiry, Json& out);
// topic, partition or partitioner, confirm for a tombstone. The pairs are in Base64: the values of
// the first two are the key and the value, and the others are headers.
Status ResendRecord(const Question& question, Inquiry& inquiry, Json& out);
// topic, id, confirm.
Status EmptyTopic(const Question& question, Inquiry& inquiry, Json& out);
// group, confirm.
Status DeleteGroup(const Question& question, Inquiry& inquiry, Json& out);
// The pairs are the fields of a row of ShowAcls().
Status AddAcl(const Question& question, Inquiry& inquiry, Json& out);
// The same.
Status RemoveAcl(const Question& question, Inquiry& inquiry, Json& out);
// The pairs: user, client-id or ip (empty for the default), quota, and value (none removes it).
Status SetQuota(const Question& question, Inquiry& inquiry, Json& out);
// subject, type, text. Each pair is a reference: its name, and "SUBJECT:VERSION".
Status RegisterSchema(const Question& question, Inquiry& inquiry, Json& out);
// Changes nothing. subject, version (none: all), permanent.
Status PreviewSubjectDeletion(const Question& question, Inquiry& inquiry, Json& out);
// The same, with confirm; text: "versions" of the preview.
Status DeleteSubject(const Question& question, Inquiry& inquiry, Json& out);
// Changes nothing. subject (empty: the registry); text: the level, or empty to inherit it.
Status PreviewCompatibility(const Question& question, Inquiry& inquiry, Json& out);
// The same.
Status SetCompatibility(const Question& question, Inquiry& inquiry, Json& out);
// Changes nothing. group; the pairs are topic, offset, since, until and again, as the options of
// `kronika group replay`. It reads for a bounded time; to go on, send the answer's topic and id,
// and its "rest" as ranges.
Status PreviewReplay(const Question& question, Inquiry& inquiry, Json& out);
// The same, with confirm. It begins with the "ranges" of the preview's first answer, and only that
// request may have `again`.
Status ReplayDeadLetters(const Question& question, Inquiry& inquiry, Json& out);

}  // namespace kronika::web
