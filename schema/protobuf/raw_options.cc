// See raw_options.h.
#include "schema/protobuf/raw_options.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <google/protobuf/descriptor.pb.h>
#include <google/protobuf/io/tokenizer.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>
#include <google/protobuf/reflection.h>

#include <cctype>
#include <map>
#include <optional>

#include "schema/protobuf/file_limits.h"
#include "schema/protobuf/option_printer.h"

namespace kronika::schema {
namespace {

constexpr int kRawOptionField = pb::FieldDescriptor::kLastReservedNumber;

// The parser has accepted these tokens already.
class NoTokenErrors final : public pb::io::ErrorCollector {
 public:
  void AddError(int, pb::io::ColumnNumber, const std::string&) override {}
};

// With one spelling for each number and string.
std::vector<std::string> TokensOf(const std::string& text) {
  using Tokenizer = pb::io::Tokenizer;
  pb::io::ArrayInputStream input(text.data(), static_cast<int>(text.size()));
  NoTokenErrors errors;
  Tokenizer tokens(&input, &errors);
  std::vector<std::string> out;
  for (tokens.Next(); tokens.current().type != Tokenizer::TYPE_END;) {
    if (tokens.current().type == Tokenizer::TYPE_STRING) {
      std::string value;
      for (; tokens.current().type == Tokenizer::TYPE_STRING; tokens.Next())
        Tokenizer::ParseStringAppend(tokens.current().text, &value);
      out.push_back(QuoteProtoString(value));
      continue;
    }
    std::string& token = out.emplace_back(tokens.current().text);
    std::uint64_t number = 0;
    if (tokens.current().type == Tokenizer::TYPE_FLOAT) {
      token = fmt::format("{}", Tokenizer::ParseFloat(token));
    } else if (tokens.current().type == Tokenizer::TYPE_INTEGER &&
               Tokenizer::ParseInteger(token, UINT64_MAX, &number)) {
      token = std::to_string(number);
    }
    tokens.Next();
  }
  return out;
}

// Prints a message in Protobuf's text format without knowing its type. CheckProtoText() has bounded
// its depth.
class AggregatePrinter {
 public:
  explicit AggregatePrinter(const std::string& text) : tokens_(TokensOf(text)) {}

  // What is not in the text format is printed token by token.
  std::string Print() {
    return TakeFields("").value_or(fmt::format("{{ {} }}", fmt::join(tokens_, " ")));
  }

 private:
  // Empty at the end.
  std::string_view Peek() const {
    return next_ < tokens_.size() ? std::string_view(tokens_[next_]) : "";
  }
  bool Take(std::string_view token) {
    if (Peek() != token) return false;
    ++next_;
    return true;
  }
  std::optional<std::string> TakeWord() {
    const std::string_view token = Peek();
    const bool is_symbol = token.size() == 1 && std::isalnum(token[0]) == 0 && token != "_";
    if (token.empty() || is_symbol) return std::nullopt;
    return tokens_[next_++];
  }

  std::optional<std::string> TakeFields(std::string_view end) {
    std::map<std::string, std::vector<std::string>> fields;
    while (!Take(end)) {
      const auto name = Take("[") ? TakeExtensionName() : TakeWord();
      Take(":");
      if (!name || !TakeValues(fields[*name])) return std::nullopt;
      if (!Take(",")) Take(";");
    }
    std::string out = "{ ";
    for (const auto& [name, values] : fields) {
      if (values.size() == 1) out += fmt::format("{}: {} ", name, values.front());
      if (values.size() > 1) out += fmt::format("{}: [{}] ", name, fmt::join(values, ", "));
    }
    return out + "}";
  }

  std::optional<std::string> TakeExtensionName() {
    std::string name = Take(".") ? "[." : "[";
    while (const auto part = TakeWord()) {
      name += *part;
      if (Take("]")) return name + "]";
      if (Peek() != "." && Peek() != "/") break;
      name += tokens_[next_++];
    }
    return std::nullopt;
  }

  bool TakeValues(std::vector<std::string>& values) {
    const bool is_list = Take("[");
    while (!is_list || !Take("]")) {
      auto value = TakeValue();
      if (!value) return false;
      values.push_back(*std::move(value));
      if (!is_list) break;
      Take(",");
    }
    return true;
  }

  std::optional<std::string> TakeValue() {
    if (Take("{")) return TakeFields("}");
    if (Take("<")) return TakeFields(">");
    const bool negative = Take("-");
    const auto word = TakeWord();
    return word && negative ? "-" + *word : word;
  }

  const std::vector<std::string> tokens_;
  std::size_t next_ = 0;
};

std::string NamePartText(const pb::UninterpretedOption::NamePart& part) {
  return part.is_extension() ? fmt::format("({})", part.name_part()) : part.name_part();
}

std::string RawValueText(const pb::UninterpretedOption& option) {
  if (option.has_identifier_value()) return option.identifier_value();
  if (option.has_positive_int_value()) return std::to_string(option.positive_int_value());
  if (option.has_negative_int_value()) return std::to_string(option.negative_int_value());
  if (option.has_double_value()) return fmt::format("{}", option.double_value() + 0.0);
  if (option.has_string_value()) return QuoteProtoString(option.string_value());
  return AggregatePrinter(option.aggregate_value()).Print();
}

std::string RawOptionText(const pb::UninterpretedOption& option) {
  std::vector<std::string> parts;
  for (const auto& part : option.name()) parts.push_back(NamePartText(part));
  if (parts.front().starts_with("(.")) parts.front().erase(1, 1);
  return fmt::format("{} = {}", fmt::join(parts, "."), RawValueText(option));
}

}  // namespace

std::string OptionName(const pb::UninterpretedOption& option) {
  return NamePartText(option.name(0));
}

bool MakeOptionsRaw(pb::FileDescriptorProto& file,
                    const std::function<bool(const std::string& name)>& is_chosen) {
  bool found = false;
  ForEachOptions(file, [&](pb::Message& options) {
    const pb::Reflection& reflection = *options.GetReflection();
    const auto* field = options.GetDescriptor()->FindFieldByName("uninterpreted_option");
    const auto list = reflection.GetRepeatedFieldRef<pb::UninterpretedOption>(options, field);
    std::vector<pb::UninterpretedOption> kept;
    for (const pb::UninterpretedOption& option : list) {
      const std::string name = OptionName(option);
      if (name == "allow_alias" || name == "map_entry" || !is_chosen(name)) {
        kept.push_back(option);
        continue;
      }
      reflection.MutableUnknownFields(&options)->AddLengthDelimited(kRawOptionField,
                                                                    RawOptionText(option));
      found = true;
    }
    reflection.ClearField(&options, field);
    for (const auto& option : kept) reflection.AddMessage(&options, field)->CopyFrom(option);
  });
  return found;
}

std::vector<std::string> RawOptionsOf(const pb::Message& options) {
  const pb::UnknownFieldSet& fields = options.GetReflection()->GetUnknownFields(options);
  std::multimap<std::string_view, std::string_view> by_name;
  for (int i = 0; i < fields.field_count(); ++i) {
    if (fields.field(i).number() != kRawOptionField) continue;
    const std::string_view text = fields.field(i).length_delimited();
    by_name.emplace(text.substr(0, text.find(' ')), text);
  }
  std::vector<std::string> out;
  for (const auto& [name, text] : by_name) out.emplace_back(text);
  return out;
}

void RemoveRawOptions(pb::FileDescriptorProto& file) {
  ForEachOptions(file, [](pb::Message& options) {
    options.GetReflection()->MutableUnknownFields(&options)->DeleteByNumber(kRawOptionField);
  });
}

}  // namespace kronika::schema
