// See broker_mirrors.h.
#include "broker/mirror/broker_mirrors.h"

#include <algorithm>
#include <utility>

#include "metadata/configs/live_configs.h"

namespace kronika::broker {
namespace {

constexpr Duration kMirrorRateWindow = std::chrono::seconds(2);
constexpr std::string_view kFirstCopyRateMinConfig = "mirror.first.copy.min.bytes.per.second";

std::uint64_t FirstCopyRateMin(const BrokerMirrors::Environment& broker) {
  const auto set = broker.broker_defaults.find(kFirstCopyRateMinConfig);
  const std::int64_t node_file = metadata::ConfigAsInt(
      set != broker.broker_defaults.end()
          ? std::string_view(set->second)
          : metadata::FindConfig(metadata::BrokerConfigs(), kFirstCopyRateMinConfig)
                ->default_value);
  return static_cast<std::uint64_t>(
      metadata::NumberInForce(*broker.image(), broker.self, kFirstCopyRateMinConfig, node_file));
}

}  // namespace

BrokerMirrors::BrokerMirrors(Environment environment)
    : environment_(std::move(environment)),
      passes_(environment_.shards.size()),
      gatherer_({environment_.loop, environment_.calls, environment_.self, environment_.image,
                 [this] { return Summaries(); }, environment_.shards}) {
  UpdateLinks();
}

void BrokerMirrors::UpdateLinks() {
  const metadata::ImagePtr image = environment_.image();
  std::erase_if(links_, [&](const auto& each) {
    if (image->mirror_links.Find(each.first) != nullptr) return false;
    if (source_ != nullptr) source_->Release(each.first);
    return true;
  });
  const bool is_controller = !links_.empty() && environment_.is_controller();
  image->mirror_links.ForEach([&](const Uuid& id, const auto& settings) {
    Link& link = links_[id];
    link.summary.name = settings->name;
    link.summary.paused = settings->state == metadata::LinkState::kPaused;
    if (!is_controller) link.summary.progress.reset();
    if (source_ == nullptr) return;
    if (!link.puller)
      link.puller = std::make_unique<LinkPuller>(environment_.loop, *source_, environment_.shards);
    link.puller->Configure(settings, environment_.memory_bytes / image->mirror_links.size());
  });
}

void BrokerMirrors::SetSource(MirrorSource* source) {
  if (std::exchange(source_, source) == source) return;
  environment_.shards.SendAll([](ShardMirrors& shard) { shard.RetireCopies(); });
  links_.clear();
  UpdateLinks();
}

void BrokerMirrors::AddCopies(std::vector<RemoteCopy> copies) {
  for (RemoteCopy& copy : copies) {
    const auto link = links_.find(copy.link);
    if (link != links_.end() && link->second.puller) link->second.puller->Add(std::move(copy));
  }
}

void BrokerMirrors::OnPass(ShardId shard, MirrorPass pass) {
  passes_[shard] = std::move(pass);
  for (auto& [id, link] : links_) Summarize(id, link);
  ThrottleFirstCopies();
}

void BrokerMirrors::ThrottleFirstCopies() {
  std::uint64_t copied_bytes = 0;
  std::uint64_t throttled_links = 0;
  for (const auto& [id, link] : links_) {
    copied_bytes += link.summary.copied_bytes;
    if (link.summary.totals.yields) ++throttled_links;
  }
  throttle_.Update(environment_.loop.Now(), environment_.local_load(), copied_bytes,
                   FirstCopyRateMin(environment_));
  std::optional<std::uint64_t> share = throttle_.rate();
  if (share) *share /= std::max<std::uint64_t>(throttled_links, 1);
  for (auto& [id, link] : links_) {
    if (!link.puller) continue;
    link.puller->SetFirstCopyRate(link.summary.totals.is_subject_to_rate ? share : std::nullopt);
    link.summary.throttled = link.summary.totals.yields && link.puller->ThrottlesFirstCopy();
  }
}

void BrokerMirrors::Summarize(const Uuid& id, Link& link) {
  LinkSummary& summary = link.summary;
  const CopyTotals before = std::exchange(summary.totals, {});
  for (const MirrorPass& pass : passes_) {
    if (const auto found = pass.totals.find(id); found != pass.totals.end())
      summary.totals.Merge(found->second);
  }
  const auto log_if_new = [&](CopyTotals::Finding CopyTotals::* finding, MirrorWarning kind) {
    if ((before.*finding).count > 0 || (summary.totals.*finding).count == 0) return;
    environment_.log.Warn("{}", DescribeMirrorWarnings({summary}, kind).front());
  };
  log_if_new(&CopyTotals::stopped, MirrorWarning::kStopped);
  log_if_new(&CopyTotals::failing, MirrorWarning::kFailing);
  log_if_new(&CopyTotals::lost, MirrorWarning::kLostRecords);
  if (link.puller) {
    summary.copied_bytes = link.puller->copied().bytes;
    summary.copied_records = link.puller->copied().records;
  }
  const std::int64_t lag = summary.totals.lag_records;
  if (const Duration window = environment_.loop.Now() - link.sampled_at;
      window >= kMirrorRateWindow) {
    const double seconds = std::chrono::duration<double>(window).count();
    const auto bytes = static_cast<double>(summary.copied_bytes - link.sampled_bytes);
    const double gained_per_ms = static_cast<double>(link.sampled_lag - lag) / seconds / 1000;
    summary.bytes_per_second = static_cast<std::int64_t>(bytes / seconds);
    summary.time_left_ms = static_cast<std::int64_t>(
        gained_per_ms > 0 ? std::min(static_cast<double>(lag) / gained_per_ms, 1e15) : -1);
    link.sampled_at = environment_.loop.Now();
    link.sampled_bytes = summary.copied_bytes;
    link.sampled_lag = lag;
  }
  if (lag == 0 || summary.time_left_ms == 0) summary.time_left_ms = lag == 0 ? 0 : -1;
  if (std::ranges::all_of(passes_, &MirrorPass::is_last)) summary.bytes_per_second = 0;
}

void BrokerMirrors::Gather(std::string link, Callback<MirrorReport> done) {
  gatherer_.Gather(link, std::move(done));
}

void BrokerMirrors::SetProgress(const Uuid& link, LinkProgress progress) {
  if (const auto found = links_.find(link); found != links_.end())
    found->second.summary.progress = std::move(progress);
}

bool BrokerMirrors::InFirstCopy() const {
  return std::ranges::any_of(
      links_, [](const auto& each) { return each.second.summary.totals.first_copy; });
}

std::vector<LinkSummary> BrokerMirrors::Summaries() const {
  std::vector<LinkSummary> out;
  for (const auto& [id, link] : links_) {
    out.push_back(link.summary);
    if (!environment_.is_controller()) out.back().progress.reset();
  }
  return out;
}

}  // namespace kronika::broker
