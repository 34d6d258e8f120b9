// See file_limits.h.
#include "schema/protobuf/file_limits.h"

#include <fmt/format.h>
#include <google/protobuf/descriptor.pb.h>
#include <google/protobuf/io/tokenizer.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>

#include <algorithm>
#include <string>

#include "schema/schema.h"

namespace kronika::schema {
namespace {

constexpr std::size_t kTokensMax = 250'000;
// The library builds at most 31 nested messages. The rest is for the options of their fields.
constexpr std::size_t kBracketDepthMax = 48;
constexpr std::size_t kDeclarationsMax = 50'000;
constexpr std::size_t kFullNameBytesMax = 512;
constexpr int kMessageFieldsMax = 5000;
constexpr std::size_t kOptionBytesMax = std::size_t{16} << 10;
// The library compares each reserved or extension range with all others, and with all fields.
constexpr std::size_t kRangeComparisonsMax = 1'000'000;
// Of the messages that options make: for one declaration at a time, and for all in turn.
constexpr std::size_t kOptionMemoryBytesMax = std::size_t{32} << 20;
constexpr std::size_t kOptionWorkBytesMax = std::size_t{512} << 20;
constexpr std::size_t kOptionBytesPerField = 24;

// The parser reads the text again, and reports these errors then.
class IgnoredTokenErrors final : public pb::io::ErrorCollector {
 public:
  void AddError(int, pb::io::ColumnNumber, const std::string&) override {}
};

std::unexpected<Error> PastLimit(std::string_view what, std::size_t limit) {
  return Fail(ErrorCode::kInvalidArgument, fmt::format("{}; the limit is {}", what, limit));
}

// Returns the declarations or options that `parent` holds directly.
std::vector<const pb::Message*> ChildrenOf(const pb::Message& parent) {
  const pb::Reflection& reflection = *parent.GetReflection();
  std::vector<const pb::FieldDescriptor*> fields;
  reflection.ListFields(parent, &fields);
  std::vector<const pb::Message*> children;
  for (const pb::FieldDescriptor* field : fields) {
    if (field->message_type() == nullptr) continue;
    if (!field->is_repeated()) {
      children.push_back(&reflection.GetMessage(parent, field));
      continue;
    }
    for (int i = 0; i < reflection.FieldSize(parent, field); ++i)
      children.push_back(&reflection.GetRepeatedMessage(parent, field, i));
  }
  return children;
}

bool IsOptions(const pb::Message& message) {
  return message.GetDescriptor()->name().ends_with("Options");
}

struct FileShape {
  std::size_t fields_max = 0;
  bool declares_options = false;
};

void AddToShape(const pb::Message& declaration, FileShape& shape) {
  if (const auto* message = pb::DynamicCastToGenerated<pb::DescriptorProto>(&declaration))
    shape.fields_max = std::max<std::size_t>(shape.fields_max, message->field_size());
  if (const auto* field = pb::DynamicCastToGenerated<pb::FieldDescriptorProto>(&declaration))
    shape.declares_options = shape.declares_options || field->has_extendee();
  for (const pb::Message* child : ChildrenOf(declaration)) {
    if (!IsOptions(*child)) AddToShape(*child, shape);
  }
}

class DeclarationCounter {
 public:
  // `scope_bytes` is the length of the full name of the enclosing declaration.
  Status Add(const pb::Message& declaration, std::size_t scope_bytes) {
    if (++declarations_ > kDeclarationsMax)
      return PastLimit("the schema has too many declarations", kDeclarationsMax);
    const pb::FieldDescriptor* name_field = declaration.GetDescriptor()->FindFieldByName("name");
    const std::string name =
        name_field ? declaration.GetReflection()->GetString(declaration, name_field) : "";
    const std::size_t name_bytes = scope_bytes + 1 + name.size();
    if (name_bytes > kFullNameBytesMax) {
      return PastLimit(fmt::format("the full name of {:.40} has too many characters", name),
                       kFullNameBytesMax);
    }
    KRONIKA_TRY(AddMembers(declaration));
    for (const pb::Message* child : ChildrenOf(declaration)) {
      if (!IsOptions(*child)) {
        KRONIKA_TRY(Add(*child, name_bytes));
      } else if (child->ByteSizeLong() > kOptionBytesMax) {
        return PastLimit(
            fmt::format("the options of {} have too many bytes", name.empty() ? "the file" : name),
            kOptionBytesMax);
      }
    }
    return {};
  }

 private:
  Status AddMembers(const pb::Message& declaration) {
    std::size_t ranges = 0;
    std::size_t members = 0;
    if (const auto* message = pb::DynamicCastToGenerated<pb::DescriptorProto>(&declaration)) {
      if (message->field_size() > kMessageFieldsMax) {
        return PastLimit(fmt::format("the message {} has too many fields", message->name()),
                         kMessageFieldsMax);
      }
      ranges = message->reserved_range().size() + message->extension_range().size();
      members = message->field().size();
    } else if (const auto* type =
                   pb::DynamicCastToGenerated<pb::EnumDescriptorProto>(&declaration)) {
      ranges = type->reserved_range().size();
      members = type->value().size();
    }
    range_comparisons_ += ranges * (ranges + members);
    if (range_comparisons_ <= kRangeComparisonsMax) return {};
    return Fail(ErrorCode::kInvalidArgument,
                "the schema reserves too many separate numbers; combine them into ranges");
  }

  std::size_t declarations_ = 0;
  std::size_t range_comparisons_ = 0;
};

}  // namespace

Status CheckProtoText(std::string_view text) {
  constexpr std::string_view kOpening = "{[<";
  constexpr std::string_view kClosing = "}]>";
  pb::io::ArrayInputStream input(text.data(), static_cast<int>(text.size()));
  IgnoredTokenErrors errors;
  pb::io::Tokenizer tokens(&input, &errors);
  std::string expected;  // the brackets that close the open ones
  std::size_t dots = 0;  // each part of an option's name is one more level of nesting
  for (std::size_t count = 1; tokens.Next(); ++count) {
    if (count > kTokensMax) return PastLimit("the schema has too many tokens", kTokensMax);
    const pb::io::Tokenizer::Token& token = tokens.current();
    if (token.type != pb::io::Tokenizer::TYPE_SYMBOL) continue;
    const char symbol = token.text.front();
    if (const auto kind = kOpening.find(symbol); kind != std::string_view::npos) {
      expected += kClosing[kind];
    } else if (expected.ends_with(symbol)) {
      expected.pop_back();
    }
    if (symbol != '(' && symbol != ')') dots = symbol == '.' ? dots + 1 : 0;
    if (expected.size() > kBracketDepthMax) {
      return PastLimit(fmt::format("line {}: brackets are nested too deeply", token.line + 1),
                       kBracketDepthMax);
    }
    if (dots >= kDepthMax)
      return PastLimit(fmt::format("line {}: a name has too many parts", token.line + 1),
                       kDepthMax);
  }
  return {};
}

Status CheckProtoFile(const pb::FileDescriptorProto& file) {
  return DeclarationCounter().Add(file, file.package().size());
}

OptionCosts::OptionCosts(const OptionCosts* below)
    : below_(below),
      options_(below ? below->options_ : Reach()),
      fields_max_(below ? below->fields_max_ : 0) {}

OptionCosts::Reach OptionCosts::ReachOf(const std::string& path) const {
  if (const auto found = files_.find(path); found != files_.end()) return found->second;
  return below_ ? below_->ReachOf(path) : Reach();
}

void OptionCosts::AddImport(const pb::FileDescriptorProto& file) {
  FileShape shape;
  AddToShape(file, shape);
  Reach reach{
      .fields_max = shape.fields_max,
      .has_any = file.package() == "google.protobuf" &&
                 std::ranges::count(file.message_type(), "Any", &pb::DescriptorProto::name) > 0};
  const auto join = [](Reach& into, const Reach& other) {
    into = {std::max(into.fields_max, other.fields_max), into.has_any || other.has_any};
  };
  for (const std::string& import : file.dependency()) join(reach, ReachOf(import));
  files_[file.name()] = reach;
  if (shape.declares_options) join(options_, reach);
  fields_max_ = std::max(fields_max_, shape.fields_max);
}

Status OptionCosts::Add(pb::FileDescriptorProto& file) {
  AddImport(file);
  // The value of an Any can be of every type in the pool.
  const std::size_t fields = options_.has_any ? fields_max_ : options_.fields_max;
  std::size_t largest = 0;
  std::size_t total = 0;
  ForEachOptions(file, [&](const pb::Message& options) {
    const std::size_t bytes = options.ByteSizeLong() / 2 * kOptionBytesPerField * fields;
    largest = std::max(largest, bytes);
    total += bytes;
  });
  if (largest <= kOptionMemoryBytesMax && total <= kOptionWorkBytesMax) return {};
  return Fail(ErrorCode::kInvalidArgument,
              fmt::format("the options could take too much memory, since they can hold messages "
                          "with {} fields; shorten them, or declare extensions in a file that "
                          "has no such message",
                          fields));
}

void ForEachOptions(pb::Message& declaration, const std::function<void(pb::Message&)>& visit) {
  for (const pb::Message* child : ChildrenOf(declaration)) {
    auto& owned = const_cast<pb::Message&>(*child);  // part of `declaration`, which is not const
    if (IsOptions(owned)) {
      visit(owned);
    } else {
      ForEachOptions(owned, visit);
    }
  }
}

}  // namespace kronika::schema
