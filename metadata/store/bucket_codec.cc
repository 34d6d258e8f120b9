// Owner marks and folders of the bucket; see codec_parts.h.
#include <algorithm>

#include "metadata/store/codec_parts.h"

namespace kronika::metadata {

void Put(wire::TopicFolder& out, const TopicFolder& folder) {
  Put(*out.mutable_cluster(), folder.cluster);
  Put(*out.mutable_topic(), folder.topic);
}

bool Take(const wire::TopicFolder& in, TopicFolder& folder) {
  return Take(in.cluster(), folder.cluster) && Take(in.topic(), folder.topic);
}

void Put(WireFolders& out, const std::vector<TopicFolder>& folders) {
  for (const TopicFolder& folder : folders) Put(*out.Add(), folder);
}

bool Take(const WireFolders& in, std::vector<TopicFolder>& folders) {
  return std::all_of(in.begin(), in.end(),
                     [&](const auto& each) { return Take(each, folders.emplace_back()); });
}

void Put(wire::OwnerMark& out, const OwnerMark& mark) {
  out.set_claim(mark.claim);
  out.set_sequence(mark.sequence);
  out.set_nonce(mark.nonce);
}

bool Take(const wire::OwnerMark& in, OwnerMark& mark) {
  mark = {.claim = in.claim(), .sequence = in.sequence(), .nonce = in.nonce()};
  return true;
}

void Put(wire::BucketClaimed& out, const BucketClaimed& record) {
  Put(*out.mutable_mark(), record.mark);
  for (const Uuid& cluster : record.origins) Put(*out.add_origins(), cluster);
}

bool Take(const wire::BucketClaimed& in, BucketClaimed& record) {
  for (const std::string& cluster : in.origins()) {
    if (!Take(cluster, record.origins.emplace_back())) return false;
  }
  return Take(in.mark(), record.mark);
}

void Put(wire::Ownership& out, const Ownership& ownership) {
  for (const OwnerMark& mark : ownership.marks) Put(*out.add_marks(), mark);
  out.set_generation(ownership.generation.value);
  for (const auto& [cluster, mark] : ownership.claimed)
    Put(*out.add_claimed(), BucketClaimed{mark, {cluster}});
}

bool Take(const wire::Ownership& in, Ownership& ownership) {
  ownership = {};
  for (const auto& mark : in.marks()) Take(mark, ownership.marks.emplace_back());
  ownership.generation = {in.generation()};
  for (const auto& stored : in.claimed()) {
    BucketClaimed claim;
    if (!Take(stored, claim)) return false;
    for (const Uuid& cluster : claim.origins) ownership.claimed[cluster] = claim.mark;
  }
  return true;
}

}  // namespace kronika::metadata
