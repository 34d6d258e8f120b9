// Avro schemas: what is accepted, the stored texts, references and compatibility.
#include <gtest/gtest.h>

#include "tests/unit/schema/avro/avro_support.h"

namespace kronika::schema::avro_test {
namespace {

// "RULE at PATH; ...".
std::string Reasons(const std::string& reader, const std::string& writer) {
  std::string text;
  const auto reasons = Avro(reader)->CheckReads(*Avro(writer), Policy::kStrict).value();
  for (const Incompatibility& reason : reasons)
    text += (text.empty() ? "" : "; ") + reason.rule + " at " + reason.path;
  return text;
}

TEST(AvroSchema, SpellingsOfOneSchemaHaveOneText) {
  const std::string expected =
      R"({"type":"record","name":"Node","namespace":"a.b","fields":[)"
      R"({"name":"next","type":["null","Node"],"doc":"x\n","default":null},)"
      R"({"name":"weight","type":"double","default":1.5}],"aliases":["Old"]})";
  EXPECT_EQ(Avro(expected)->canonical_text(), expected);
  EXPECT_EQ(Avro("\xEF\xBB\xBF{ // a comment\r\n"
                 R"("aliases": ["a.b.Old", "Old"], "fields": [
                   {"default": null, "doc": "\u0078\u000a", "name": "next",
                    "type": [{"type": "null"}, {"type": "a.b.Node"}], "order": "ascending"},
                   {"name": "weight", "type": {"type": "double"}, "default": 15e-1, "aliases": []}],
                 "name": "a.b.Node", "namespace": "ignored", "type": "record"})"
                 "\r\n")
                ->canonical_text(),
            expected);
  EXPECT_EQ(Avro(R"({"type": "string"})")->canonical_text(), R"("string")");
}

TEST(AvroSchema, NormalizationSortsPropertiesAndAliases) {
  const auto schema = Avro(Record(Field(
      "f", R"({"type":"bytes","scale":2,"a":{"z":1,"y":2},"precision":4,"logicalType":"decimal"})",
      R"(,"q":1,"aliases":["y","x"],"p":2)")));
  EXPECT_EQ(schema->NormalizedText(),
            Record(Field("f",
                         R"({"type":"bytes","logicalType":"decimal","precision":4,"scale":2,)"
                         R"("a":{"y":2,"z":1}})",
                         R"(,"aliases":["x","y"],"p":2,"q":1)")));
  EXPECT_TRUE(schema->canonical_text().contains(R"("aliases":["y","x"],"q":1,"p":2)"));
}

TEST(AvroSchema, ErrorsNameThePlaceAndTheRule) {
  const std::string number = Field("a", R"("int")");
  const std::pair<std::string, std::string> cases[] = {
      {"{\n\"type\": }", "invalid JSON at line 2, column 9"},
      {Record(Field("a", R"("Missing")"), "n.R"), R"(field n.R.a: unknown type "n.Missing")"},
      {Record(Field("a", R"("array")")), "in an object of its own"},
      {Record(Field("a", R"([null,"int"])")), "write \"null\" in quotes"},
      {Record(Field("a", R"(["int","int"])")), "field R.a: the union contains int twice"},
      {R"([["int"]])", "another union"},
      {Record(number + "," + number), "field R.a: the record has two fields"},
      {Record(Field("a-b", R"("int")")), R"(record R: invalid field name "a-b")"},
      {Record("", "1R"), "invalid type name"},
      {Record("", std::string(2000, 'R')), "longer than 1024 bytes"},
      {Record("", "int"), "name of a primitive"},
      {Record(Field("a", R"("string")", R"(,"default":null)")), "field R.a: the default is null"},
      {Record(Field("a", R"("int")", R"(,"default":2147483648)")), "the default is a number"},
      {Record(Field("a", R"("R")", R"(,"default":{})")), "the default contains itself"},
      {Record(Field("a", R"("int")", R"(,"order":"up")")), "\"order\" must be"},
      {Record(number + "," + Field("b", Record(number))), "defined again inside itself"},
      {Record(Field("a", Record("", "S")) + "," + Field("b", Record(number, "S"))),
       "record S: this name already has a different definition"},
      {R"({"type":"enum","name":"E","symbols":["A","A"]})", "enum E: the symbol \"A\""},
      {R"({"type":"enum","name":"E","symbols":["A"],"default":"B"})", "is not a symbol"},
      {R"({"type":"fixed","name":"F","size":-1})", "fixed F: a fixed needs"},
      {R"({"type":"map"})", "needs the attribute \"values\""},
      {std::string(100'000, '['), "more than 100 levels"},
      {std::string(kSchemaBytesMax + 1, ' '), "the limit is 1048576"}};
  for (const auto& [text, error] : cases) EXPECT_TRUE(FailsWith(Parse({.text = text}), error));
}

TEST(AvroSchema, AStoredSchemaLoadsWithInvalidNamesAndDefaults) {
  const std::string text = Record(Field("a-b", R"("string")", R"(,"default":null)"), "1.R");
  EXPECT_FALSE(Parse({.text = text}));
  EXPECT_EQ(
      Parse({.text = text, .origin = Origin::kStored}).value()->JsonToPayload(R"({"a-b":"x"})", ""),
      "\2x");
}

TEST(AvroSchema, AcceptsWhatToolsWrite) {
  const std::string color = R"({"type":"enum","name":"Color","symbols":["RED"]})";
  EXPECT_EQ(Avro(Record(Field("a", color) + "," + Field("b", color)))->canonical_text(),
            Record(Field("a", color) + "," + Field("b", R"("Color")")));
  EXPECT_TRUE(Parse({.text = Record("", "db-server.public.Value")}));
  EXPECT_TRUE(Parse({.text = Record(Field("a", R"(["string","null"])", R"(,"default":null)"))}));
  EXPECT_TRUE(Parse({.text = Record(Field("a", R"("float")", R"(,"default":"NaN")"))}));
  EXPECT_TRUE(Parse({.text = R"({"type":"bytes","logicalType":"decimal","precision":-1})"}));
}

TEST(AvroSchema, ADefinitionMovesToTheFirstUseOfItsName) {
  const std::string later = Record(Field("back", R"(["null","R"])"), "Later");
  EXPECT_EQ(Avro(Record(Field("a", R"("Later")") + "," + Field("b", later)))->canonical_text(),
            Record(Field("a", later) + "," + Field("b", R"("Later")")));
  const std::string inner = Record(Field("up", R"(["null","Outer"])"), "Inner");
  const std::string outer = Record(Field("down", inner), "Outer");
  const Parsed nested = Avro(Record(Field("a", R"("Inner")") + "," + Field("b", outer)));
  EXPECT_EQ(Avro(nested->canonical_text())->canonical_text(), nested->canonical_text());
  std::string chain = Field("last", Record("", "T5000"));
  for (int i = 4999; i >= 0; --i) {
    const std::string next = Field("n", "\"T" + std::to_string(i + 1) + "\"");
    chain.insert(0, Field("f" + std::to_string(i), Record(next, "T" + std::to_string(i))) + ",");
  }
  EXPECT_TRUE(FailsWith(Parse({.text = Record(chain)}), "more than 100 levels"));
}

TEST(AvroSchema, TheResolvedTextIsBounded) {
  const Reference types{"R", Avro(Chain(400, 1, ""))};
  EXPECT_TRUE(Avro(R"("T300")", {types})->ResolvedText().value().contains(R"("name":"T0")"));
  EXPECT_TRUE(FailsWith(Avro(R"("T399")", {types})->ResolvedText(), "1000 levels"));
}

TEST(AvroSchema, ReferencesProvideTheirTypesTransitively) {
  const std::string unit = R"({"type":"enum","name":"Unit","symbols":["EUR"]})";
  const Reference money{"m.Money", Avro(Record(Field("unit", unit), "m.Money"))};
  const Reference line{"m.Line", Avro(Record(Field("price", R"("Money")"), "m.Line"), {money})};
  const std::string text = Record(Field("l", R"("m.Line")") + "," + Field("m", R"("m.Money")"));
  const Parsed order = Avro(text, {line});
  EXPECT_EQ(order->canonical_text(), text);
  EXPECT_EQ(order->PayloadToJson(AsBytes(std::string(2, '\0'))),
            R"({"l":{"price":{"unit":"EUR"}},"m":{"unit":"EUR"}})");
  EXPECT_EQ(order->RecordName({}), "R");
  EXPECT_TRUE(FailsWith(Parse({.text = text}), "add a reference"));

  // Confluent repeats the definition of a type that is nested in a reference.
  const std::string repeated = Avro(R"(["null","m.Unit"])", {money})->canonical_text();
  EXPECT_TRUE(repeated.contains("symbols"));
  EXPECT_EQ(Avro(repeated, {money})->canonical_text(), repeated);

  const std::vector<Reference> conflict = {line, {"m.Money", Avro(Record("", "m.Money"))}};
  EXPECT_TRUE(FailsWith(Parse({.text = text, .references = conflict}), "two different"));
}

TEST(AvroSchema, ALongChainInAReferenceIsNotRepeated) {
  const Reference chain{"R", Avro(Chain(1100, 1, ""))};
  EXPECT_EQ(Avro(R"(["T1099"])", {chain})->canonical_text(), R"(["T1099"])");
}

TEST(AvroCompatibility, NamesTheFieldAndTheRule) {
  const auto with = [](const std::string& type) { return Record(Field("a", type)); };
  const auto symbols = [&](const std::string& rest) {
    return with(R"({"type":"enum","name":"E","symbols":)" + rest + "}");
  };
  EXPECT_EQ(Reasons(with(R"("double")"), with(R"(["int","long","float"])")), "");
  EXPECT_EQ(Reasons(with(R"("bytes")"), with(R"("string")")), "");
  EXPECT_EQ(Reasons(with(R"("int")"), with(R"("long")")), "TYPE_MISMATCH at R.a");
  EXPECT_EQ(Reasons(with(R"({"type":"array","items":"int"})"),
                    with(R"({"type":"array","items":["null","int"]})")),
            "TYPE_MISMATCH at R.a[]");
  EXPECT_EQ(Reasons(with(R"("int")"), Record("")), "READER_FIELD_MISSING_DEFAULT_VALUE at R.a");
  EXPECT_EQ(Reasons(Record(Field("a", R"("int")", R"(,"default":1)")), Record("")), "");
  EXPECT_EQ(Reasons(with(R"(["null"])"), with(R"("int")")), "MISSING_UNION_BRANCH at R.a");
  EXPECT_EQ(Reasons(symbols(R"(["A"])"), symbols(R"(["A","B"])")), "MISSING_ENUM_SYMBOLS at R.a");
  EXPECT_EQ(Reasons(symbols(R"(["A"],"default":"A")"), symbols(R"(["A","B"])")), "");
  EXPECT_EQ(
      Reasons(R"({"type":"fixed","name":"F","size":1})", R"({"type":"fixed","name":"F","size":2})"),
      "FIXED_SIZE_MISMATCH at F");
}

TEST(AvroCompatibility, FollowsAliasesAndIgnoresNamespaces) {
  const std::string old_field = Field("old", R"("int")");
  const std::string renamed = Field("new", R"("int")", R"(,"aliases":["old"])");
  EXPECT_EQ(Reasons(Record(renamed, "a.R"), Record(old_field, "b.R")), "");
  EXPECT_EQ(Reasons(Record("", "a.S"), Record("", "a.R")), "NAME_MISMATCH at a.S");
  EXPECT_EQ(
      Reasons(R"({"type":"record","name":"a.S","aliases":["R"],"fields":[]})", Record("", "a.R")),
      "");
  EXPECT_EQ(Reasons(Record(renamed), Record(old_field + "," + Field("new", R"("int")"))),
            "AMBIGUOUS_FIELD_ALIAS at R.new");
}

TEST(AvroCompatibility, NamesTheCauseInsideARecursiveUnion) {
  const std::string next = Field("next", R"(["null","R"])");
  const auto envelope = [&](const std::string& more) {
    return Record(Field("after", "[\"null\"," + Record(next + more) + "]"), "Envelope");
  };
  EXPECT_EQ(Reasons(envelope(""), envelope("," + Field("email", R"("string")"))), "");
  EXPECT_TRUE(Reasons(envelope("," + Field("email", R"("string")")), envelope(""))
                  .contains("READER_FIELD_MISSING_DEFAULT_VALUE at Envelope.after.email"));
}

TEST(AvroCompatibility, WorkIsBounded) {
  // 2^60 paths lead to T0.
  EXPECT_EQ(Reasons(Chain(60, 2, Field("x", R"("int")")), Chain(60, 2, "")),
            "READER_FIELD_MISSING_DEFAULT_VALUE at R.f0.x");
  const Parsed deep = Avro(R"("T1099")", {{"R", Avro(Chain(1100, 1, ""))}});
  EXPECT_EQ(deep->CheckReads(*deep, Policy::kStrict).error().code, ErrorCode::kBusy);
}

}  // namespace
}  // namespace kronika::schema::avro_test
