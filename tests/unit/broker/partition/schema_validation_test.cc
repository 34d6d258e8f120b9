// Schema validation by a leader, against a fake registry.
#include <gtest/gtest.h>

#include <deque>
#include <set>

#include "broker/partition/schemas/schema_validator.h"
#include "tests/unit/broker/partition/replica_world.h"

namespace kronika::broker {
namespace {

using enum KafkaError;
using metadata::SubjectStrategy;

// Payloads that contain "bad" do not decode. The record's name is the payload's first letter.
struct FakeRecordSchema final : RecordSchema {
  Status Validate(Bytes payload) const override {
    if (!AsText(payload).contains("bad")) return {};
    return Fail(ErrorCode::kInvalidArgument, std::string(AsText(payload)));
  }
  Result<std::string> RecordName(Bytes payload) const override {
    return std::string(AsText(payload).substr(0, 1));
  }
};

// A GUID is 16 times the id's byte. The subject t-value may be an alias into the context ":.a:".
struct FakeSchemaTable final : SchemaTable {
  bool Has(SchemaId id) const {
    return std::ranges::any_of(versions,
                               [&](const auto& each) { return SubjectHas(each.first, id); });
  }
  std::string ContextOf(std::string_view subject) const override {
    return subject == "t-value" && has_alias ? ":.a:" : "";
  }
  std::optional<std::int32_t> IdOfGuid(std::string_view context, const Uuid& guid) const override {
    const std::int32_t id = guid.bytes[15];
    return Has({context, id}) ? std::optional(id) : std::nullopt;
  }
  bool SubjectHas(std::string_view subject, SchemaId id) const override {
    return id.context == ContextOf(subject) && versions.contains({std::string(subject), id.id});
  }
  bool IsUsedByTopic(std::string_view topic, SchemaId id) const override {
    return SubjectHas(std::string(topic) + "-value", id);
  }
  Result<std::shared_ptr<const RecordSchema>> Parse(SchemaId id) const override {
    if (!Has(id)) return Fail(ErrorCode::kNotFound, "unknown");
    return std::make_shared<FakeRecordSchema>();
  }
  bool has_alias = false;
  std::set<std::pair<std::string, std::int32_t>> versions;
};

struct FakeSchemaSource final : SchemaSource {
  std::shared_ptr<const SchemaTable> table() const override { return current; }
  void Confirm(Callback<void> done) override {
    if (confirms_at_once) return done({});
    confirmations.push_back(std::move(done));
  }
  bool enforces_acls() const override { return enforces; }
  void Register(const std::string& subject, std::int32_t id) {
    auto next = std::make_shared<FakeSchemaTable>(*current);
    next->versions.emplace(subject, id);
    current = std::move(next);
  }
  std::shared_ptr<const FakeSchemaTable> current = std::make_shared<FakeSchemaTable>();
  bool confirms_at_once = true;
  bool enforces = false;
  std::deque<Callback<void>> confirmations;
};

std::string WithSchemaId(char id, std::string_view payload = "ok") {
  return std::string(4, '\0') + id + std::string(payload);
}

std::string WithSchemaGuid(char id) {
  return '\1' + std::string(16, id);
}

class SchemaValidation : public ReplicaTest {
 protected:
  void SetUp() override {
    validator_ = &own_validator_;
    Begin({.voters = {kSelf}});
    registry_.Register("t-value", 1);
    registry_.Register("other-value", 2);
    Configure({{.value = {.enabled = true}}});
  }
  void Configure(std::optional<metadata::ValidationSettings> validation) {
    metadata::TopicSettings settings = Settings();
    if (validation) {
      validation->topic = "t";
      settings.validation = std::make_shared<metadata::ValidationSettings>(*validation);
    }
    partition_->log().SetSettings(settings);
  }
  Answered Send(Slice batch, std::uint64_t connection = 1) {
    auto result = std::make_shared<std::optional<AppendResult>>();
    partition_->Append({.batch = std::move(batch),
                        .produce_version = 9,
                        .from_client = true,
                        .timeout_ms = 30'000,
                        .connection = connection,
                        .charge_work = [this](Duration) { ++charges_; }},
                       [result](AppendResult answer) { *result = std::move(answer); });
    return result;
  }
  using ReplicaTest::Send;
  static Slice BatchOfValues(const std::vector<std::string>& values,
                             wal::Codec codec = wal::Codec::kNone) {
    wal::RecordBuilder builder({.codec = codec});
    for (const std::string& value : values) builder.Add({.value = value});
    return builder.Build();
  }
  AppendResult Await(const Answered& answered) {
    Run();
    return answered->value_or(AppendResult{.error = kRequestTimedOut});
  }
  AppendResult Write(const std::vector<std::string>& values) {
    return Await(Send(BatchOfValues(values)));
  }
  KafkaError WriteRecord(const wal::NewRecord& record) {
    return Await(Send(wal::RecordBuilder({}).Add(record).Build())).error;
  }
  void AnswerConfirmation(Status result = {}) {
    Run();
    ASSERT_EQ(registry_.confirmations.size(), 1U);
    Callback<void> done = std::move(registry_.confirmations.front());
    registry_.confirmations.pop_front();
    done(std::move(result));
  }
  const SchemaCounters::OfTopic& counts() const { return own_validator_.counters().topics.at("t"); }

  FakeSchemaSource registry_;
  SchemaSource* source_ = &registry_;
  SchemaValidator own_validator_{{loop_, NullLog(), [this] { return source_; }}};
  int charges_ = 0;
};

TEST_F(SchemaValidation, TheCheckOfABatchHasATimeLimit) {
  const Slice batch = BatchOfValues(std::vector(20, WithSchemaId(1)));
  const auto times_out = [&](Duration time_max) {
    return CheckSchemas(batch.bytes(), *wal::ParseBatchHeader(batch.bytes()),
                        *partition_->log().settings().validation, registry_.current.get(), time_max)
        .timed_out;
  };
  EXPECT_TRUE(times_out({}));
  EXPECT_FALSE(times_out(std::chrono::hours(1)));
}

TEST_F(SchemaValidation, KnownIdsNeedNeitherAJobNorAConfirmation) {
  registry_.confirms_at_once = false;
  EXPECT_EQ(Write({WithSchemaId(1, "bad"), WithSchemaGuid(1), WithSchemaId(1, "")}).error, kNone);
  EXPECT_EQ(charges_, 0);
  EXPECT_EQ(counts().valid, 3U);
}

TEST_F(SchemaValidation, ARefusalNamesEachInvalidRecord) {
  const AppendResult result =
      Write({WithSchemaId(1), "plain", WithSchemaId(2), "", std::string(4, '\0'), WithSchemaGuid(9),
             WithSchemaGuid(1).substr(0, 16)});
  EXPECT_EQ(result.error, kInvalidRecord);
  ASSERT_EQ(result.records.size(), 6U);
  EXPECT_EQ(result.records[0].index, 1);
  EXPECT_EQ(result.records[1].text,
            "the value has schema id 2, which is not registered under the subject t-value");
  EXPECT_EQ(counts().invalid, (std::array<std::uint64_t, 3>{4, 2, 0}));
  EXPECT_EQ(partition_->Status().high_watermark, 0);
  EXPECT_EQ(Write({WithSchemaId(1), WithSchemaId(2)}).error, kInvalidRecord);
  EXPECT_EQ(Write(std::vector<std::string>(500, "plain")).records.size(), wal::kNamedRecordsMax);
}

TEST_F(SchemaValidation, TombstonesNullKeysAndTheBrokersOwnRecordsPass) {
  registry_.Register("t-key", 3);
  for (const bool decodes : {false, true}) {
    Configure(
        {{.key = {.enabled = true}, .value = {.enabled = true}, .decodes_payloads = decodes}});
    EXPECT_EQ(WriteRecord({.key = "plain"}), kNone);
    EXPECT_EQ(WriteRecord({.value = WithSchemaId(1)}), kNone);
    EXPECT_EQ(WriteRecord({.key = WithSchemaId(3), .value = WithSchemaId(1)}), kNone);
    EXPECT_EQ(WriteRecord({.key = WithSchemaId(1), .value = WithSchemaId(1)}), kInvalidRecord);
    EXPECT_EQ(Await(Append(BatchOfValues({"a dead letter"}))).error, kNone);
  }
}

TEST_F(SchemaValidation, TheLastHeaderNamesTheSchema) {
  const std::string known = WithSchemaGuid(1);
  const std::string foreign = WithSchemaGuid(2);
  const std::string_view name = "__value_schema_id";
  for (const bool decodes : {false, true}) {
    Configure({{.value = {.enabled = true}, .decodes_payloads = decodes}});
    EXPECT_EQ(WriteRecord({.value = "ok", .headers = {{name, foreign}, {name, known}}}), kNone);
    EXPECT_EQ(WriteRecord({.value = WithSchemaId(1), .headers = {{name, foreign}}}),
              kInvalidRecord);
    EXPECT_EQ(WriteRecord({.value = "ok", .headers = {{"__key_schema_id", known}}}),
              kInvalidRecord);
  }
  EXPECT_EQ(WriteRecord({.value = "ad", .headers = {{name, known + "b"}}}), kInvalidRecord)
      << "the message indexes in the header come before the payload";
}

TEST_F(SchemaValidation, PayloadsAreDecodedOffTheLoopAndCharged) {
  Configure({{.value = {.enabled = true}, .decodes_payloads = true}});
  const Answered answered = Send(BatchOfValues(
      {WithSchemaId(1), WithSchemaId(1, "bad" + std::string(9000, '!'))}, wal::Codec::kZstd));
  EXPECT_FALSE(*answered);
  const AppendResult result = Await(answered);
  ASSERT_EQ(result.records.size(), 1U);
  EXPECT_EQ(result.records[0].index, 1);
  EXPECT_LT(result.text.size(), 1000U);
  EXPECT_EQ(charges_, 1);
  EXPECT_EQ(Write({WithSchemaId(1)}).base_offset, 0);
  EXPECT_EQ(own_validator_.counters().waiting_bytes, 0U);
}

TEST_F(SchemaValidation, RecordNameStrategiesNameTheSubject) {
  registry_.Register("a", 4);
  registry_.Register("t-b", 4);
  Configure({{.value = {true, SubjectStrategy::kRecordName}}});
  EXPECT_EQ(Write({WithSchemaId(4, "a")}).error, kNone);
  EXPECT_EQ(Write({WithSchemaId(4, "a"), WithSchemaId(4, "b")}).error, kInvalidRecord);
  EXPECT_EQ(Write({WithSchemaId(9, "a")}).error, kInvalidRecord);
  Configure({{.value = {true, SubjectStrategy::kTopicRecordName}}});
  EXPECT_EQ(Write({WithSchemaId(4, "a")}).error, kInvalidRecord);
  EXPECT_EQ(Write({WithSchemaId(4, "b")}).error, kNone);
}

TEST_F(SchemaValidation, ARefusalTellsNothingAboutTheSchemasOfOthers) {
  registry_.Register("b", 4);
  registry_.Register("b", 1);
  Configure({{.value = {true, SubjectStrategy::kRecordName}, .decodes_payloads = true}});
  const std::vector values = {WithSchemaId(4, "bad secret"), WithSchemaId(4, "other name"),
                              WithSchemaId(1, "bad own")};
  EXPECT_TRUE(Write(values).text.contains("bad secret")) << "without ACLs anybody may read it";
  registry_.enforces = true;
  const AppendResult result = Write(values);
  ASSERT_EQ(result.records.size(), 3U);
  EXPECT_FALSE((result.text + result.records[0].text).contains("secret"));
  EXPECT_EQ(result.records[0].text, result.records[1].text) << "not even the kind of fault";
  EXPECT_TRUE(result.records[2].text.contains("bad own"));
}

TEST_F(SchemaValidation, IdsAreThoseOfTheContextOfTheSubject) {
  auto aliased = std::make_shared<FakeSchemaTable>(*registry_.current);
  aliased->has_alias = true;
  registry_.current = aliased;
  for (const bool decodes : {false, true}) {
    Configure({{.value = {.enabled = true}, .decodes_payloads = decodes}});
    EXPECT_EQ(Write({WithSchemaId(1), WithSchemaGuid(1)}).error, kNone);
    EXPECT_EQ(Write({WithSchemaGuid(2)}).error, kInvalidRecord);
  }
  EXPECT_EQ(charges_, 3) << "the first batch needs no job";
}

TEST_F(SchemaValidation, R4AnUnknownIdWaitsForAConfirmedRead) {
  registry_.confirms_at_once = false;
  const Answered first = Send(BatchOfValues({WithSchemaId(5)}));
  const Answered known = Send(BatchOfValues({WithSchemaId(1)}));
  Configure(std::nullopt);
  const Answered plain = Send(BatchOfValues({"plain"}));
  Run();
  EXPECT_FALSE(*first || *known || *plain) << "later batches stay behind it";
  registry_.Register("t-value", 5);
  AnswerConfirmation();
  EXPECT_EQ(Await(first).base_offset, 0);
  EXPECT_EQ(Await(known).base_offset, 1);
  EXPECT_EQ(Await(plain).base_offset, 2);
}

TEST_F(SchemaValidation, R4AnEarlierConfirmationDoesNotCount) {
  registry_.confirms_at_once = false;
  for (const bool table_changes : {false, true}) {
    const char id = table_changes ? 6 : 7;
    const Answered early = Send(BatchOfValues({WithSchemaId(5)}));
    Run();
    const Answered late = Send(BatchOfValues({WithSchemaId(id)}));
    Run();
    if (table_changes) registry_.Register("unrelated", 8);
    AnswerConfirmation();
    EXPECT_EQ(Await(early).error, kInvalidRecord);
    EXPECT_FALSE(*late);
    registry_.Register("t-value", id);
    AnswerConfirmation();
    EXPECT_EQ(Await(late).error, kNone);
  }
}

TEST_F(SchemaValidation, R4WithoutAConfirmationTheErrorIsRetriableAndNothingOvertakes) {
  registry_.confirms_at_once = false;
  const Answered first = Send(BatchOfValues({WithSchemaId(5)}));
  const Answered behind = Send(BatchOfValues({WithSchemaId(1)}));
  const Answered of_another = Send(BatchOfValues({WithSchemaId(1)}), 2);
  scheduler_.RunFor(SchemaValidator::kConfirmTimeMax);
  EXPECT_EQ(Await(first).error, kNotEnoughReplicas);
  EXPECT_EQ(Await(behind).error, kNotEnoughReplicas);
  EXPECT_EQ(Await(of_another).base_offset, 0);
  registry_.confirmations.clear();
  const Answered retry = Send(BatchOfValues({WithSchemaId(5)}));
  scheduler_.RunFor(std::chrono::milliseconds(400));
  EXPECT_EQ(Await(retry).error, kNotEnoughReplicas) << "a failing registry gets less time";
  AnswerConfirmation();
  EXPECT_TRUE(own_validator_.counters().problem.empty()) << "even a late answer ends that";
  source_ = nullptr;
  EXPECT_TRUE(Write({WithSchemaId(1)}).text.contains("registry is not enabled"));
}

TEST_F(SchemaValidation, CountingNeitherDelaysNorRejects) {
  registry_.confirms_at_once = false;
  Configure({{.value = {.enabled = true}, .decodes_payloads = true, .rejects = false}});
  EXPECT_EQ(Write({WithSchemaId(1), "plain", WithSchemaId(5), WithSchemaId(1, "bad")}).error,
            kNone);
  AnswerConfirmation();
  EXPECT_EQ(counts().valid, 1U);
  EXPECT_EQ(counts().invalid, (std::array<std::uint64_t, 3>{1, 1, 1}));
  EXPECT_EQ(Write({WithSchemaId(5)}).error, kNone);
  AnswerConfirmation(Fail(ErrorCode::kUnavailable, "no leader"));
  EXPECT_EQ(counts().unchecked, 1U);
  EXPECT_EQ(own_validator_.counters().waiting_bytes, 0U);
}

TEST_F(SchemaValidation, TheBacklogIsBounded) {
  const Slice bytes = BatchOfValues({std::string(1 << 20, 'x')});
  for (const bool rejects : {false, true}) {
    const BatchToValidate batch{
        .partition = kGroup,
        .bytes = bytes,
        .header = wal::ParseBatchHeader(bytes.bytes()).value(),
        .validation = std::make_shared<metadata::ValidationSettings>(
            metadata::ValidationSettings{.topic = "t", .rejects = rejects})};
    const std::uint64_t before = rejects ? counts().unchecked : 0;
    for (int i = 0; i < 300; ++i) {
      if (!own_validator_.Admit(batch))
        own_validator_.Hold(batch, [](const std::optional<SchemaRefusal>&) {});
    }
    EXPECT_EQ(counts().unchecked - before, rejects ? 300U - 256 : 300U - 16);
  }
}

}  // namespace
}  // namespace kronika::broker
