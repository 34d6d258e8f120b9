// ShareConsumer: a member of a share group that takes the records of one topic from their leaders.
//
// One thread at a time; blocking, and nothing happens between calls: who holds it calls Poll() at
// least every few seconds.
// 1. Leaders are asked in turn, and nothing is fetched ahead: each delivery counts against a
//    record's limit, also if nobody looks at it.
// 2. A fetch waits at its broker only after every leader had nothing.
// 3. Nothing is accepted by itself. An acknowledgement goes to the broker that gave the record.
// Source: KIP-932.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "client/share/share_session.h"

namespace kronika::client {

class ShareConsumer {
 public:
  // `on_acknowledged` is called inside the calls below, and makes none of them.
  ShareConsumer(Cluster& cluster, std::string group, std::string topic,
                OnAcknowledged on_acknowledged);
  ShareConsumer(const ShareConsumer&) = delete;
  ShareConsumer& operator=(const ShareConsumer&) = delete;

  // A heartbeat if one is due, and one fetch; without partitions a pause. Records may be shown
  // before an error. kNotFound: there is no such topic.
  Status Poll(const ShareLimits& limits, const OnShareRecord& on_record);
  // After such an error of Poll() the caller pauses and goes on.
  static bool MayHeal(const Error& error);
  // It has partitions, and the leader of each has lately waited for a record in vain.
  bool drained() const { return all_led_ && leaders_ > 0 && empty_fetches_ >= 2 * leaders_; }

  // Of a record that Poll() has shown. It is sent with Commit(), or the next fetch from its broker.
  void Acknowledge(std::int32_t partition, std::int64_t offset, AcknowledgeType type);
  void Commit();
  // Commits, gives back the records that are still held, and leaves the group.
  void Close();

 private:
  Status FindLeaders();
  void AssignSessions();
  Status FetchFromNext(const ShareLimits& limits, const OnShareRecord& on_record);

  Cluster& cluster_;
  const std::string topic_;
  const OnAcknowledged on_acknowledged_;
  ShareMember member_;
  TopicInfo info_;
  bool stale_ = true;
  bool all_led_ = false;
  std::map<std::int32_t, ShareSession> sessions_;  // by broker
  std::map<std::int32_t, std::int32_t> given_by_;  // partition → broker of its last records
  std::int32_t asked_last_ = -1;
  std::int32_t leaders_ = 0;
  std::int32_t empty_fetches_ = 0;  // in a row, and without an error
};

}  // namespace kronika::client
