// See openapi.h.
#include "broker/admin/openapi.h"

#include <map>
#include <vector>

#include "broker/admin/routes.h"
#include "broker/api/released_text.h"
#include "proto/kafka/json.h"

namespace kronika::broker::admin {
namespace {

// The JSON Schema of a C++ type.
struct TypeSchema {
  std::string_view type = {};  // empty: `name` refers to a report
  std::string_view name = {};
  std::string_view format = {};
  bool nullable = false;
  std::vector<TypeSchema> items = {};  // one, for an array
};

struct SchemaMember {
  std::string_view name;
  std::string_view description;
  TypeSchema schema;
  bool required = true;
};

struct ApiOperation {
  const RouteSpec* route = nullptr;
  std::vector<SchemaMember> in_path = {};
  std::vector<SchemaMember> in_query = {};
  std::vector<SchemaMember> in_body = {};
  TypeSchema response = {};
  bool has_text = false;
};

template <class T>
concept OmitsMembers = T::kOmitsMembers;

// Collects the routes and the reports that they use.
struct ApiDescription {
  std::map<std::string, std::vector<ApiOperation>> paths;
  std::map<std::string_view, std::vector<SchemaMember>> reports;
  ApiOperation next;

  template <class T>
  TypeSchema SchemaOf() {
    if constexpr (api::Report<T>) {
      std::vector<SchemaMember> members;
      auto add = [&]<class M>(std::string_view name, const M&, std::string_view description) {
        members.push_back({name, description, SchemaOf<M>(), !OmitsMembers<T>});
      };
      const T example{};
      T::Members(add, example);
      reports[T::kTypeName] = std::move(members);
      return {.name = T::kTypeName};
    } else if constexpr (api::List<T>) {
      return {.type = "array", .items = {SchemaOf<typename T::value_type>()}};
    } else if constexpr (api::Optional<T>) {
      TypeSchema out = SchemaOf<typename T::value_type>();
      out.nullable = true;
      return out;
    } else if constexpr (std::same_as<T, bool>) {
      return {.type = "boolean"};
    } else if constexpr (std::integral<T> || api::Id<T>) {
      return {.type = "integer", .format = std::same_as<T, BrokerId> ? "int32" : "int64"};
    } else {
      return {.type = std::floating_point<T> ? "number" : "string"};
    }
  }

  template <class T>
  void Path(const api::Parameter& parameter, const T& /*value*/) {
    // As in a report, such a number may have too many digits for JSON.
    const TypeSchema schema = std::same_as<T, std::uint64_t> ? TypeSchema{"string"} : SchemaOf<T>();
    next.in_path.push_back({parameter.name, parameter.description, schema});
  }
  template <class T>
  void Query(const api::Parameter& parameter, const T& /*value*/) {
    TypeSchema schema = api::List<T> ? TypeSchema{"string"} : SchemaOf<T>();
    schema.nullable = false;
    next.in_query.push_back({parameter.name, parameter.description, schema, parameter.required});
  }
  void Body(const api::Parameter& parameter, const std::string& /*value*/) {
    next.in_body.push_back(
        {parameter.name, parameter.description, {.type = "string", .format = "binary"}});
  }

  template <class Request, class Response>
  void Add(const Route<Request, Response>& route) {
    next = {.route = &route, .has_text = api::HasReleasedText<Response>};
    const Request example{};
    Request::Parameters(*this, example);
    if constexpr (api::Report<Response>) {
      next.response = SchemaOf<Response>();
    } else {
      next.response = {.type = route.media_type == kJsonType ? "object" : "string",
                       .format = route.media_type == kBinaryType ? "binary" : ""};
    }
    std::string path(route.path);
    if (!next.in_path.empty())
      path.replace(path.find('*'), 1, "{" + std::string(next.in_path.front().name) + "}");
    paths[path].push_back(next);
  }
};

std::string_view RightOf(Need need) {
  switch (need) {
    case Need::kNothing:
      return "none";
    case Need::kLogin:
      return "login";
    case Need::kDescribe:
      return "DESCRIBE";
    case Need::kAlter:
    case Need::kRecover:
      return "ALTER";
  }
  std::unreachable();
}

class OpenApiWriter {
 public:
  explicit OpenApiWriter(const ApiDescription& description) : description_(description) {}

  std::string Write(std::string_view release) {
    json_.BeginObject();
    Text("openapi", "3.0.3");
    Object("info", [&] {
      Text("title", "Kronika admin API");
      Text("version", release);
    });
    Object("paths", [&] {
      for (const auto& path : description_.paths) {
        Object(path.first, [&] {
          for (const ApiOperation& each : path.second)
            Object(each.route->method == "GET" ? "get" : "post", [&] { WriteOperation(each); });
        });
      }
    });
    Object("components", [&] {
      Object("securitySchemes", [&] {
        Object("password", [&] {
          Text("type", "http");
          Text("scheme", "basic");
        });
      });
      Object("schemas", [&] {
        for (const auto& report : description_.reports)
          Object(report.first, [&] { WriteReport(report.second); });
      });
    });
    json_.EndObject();
    return json_.Take() + "\n";
  }

 private:
  using Fill = std::function<void()>;

  void Text(std::string_view key, std::string_view value) {
    if (value.empty()) return;
    json_.Key(key);
    json_.Value(value);
  }
  void Flag(std::string_view key, bool value) {
    json_.Key(key);
    json_.Value(value);
  }
  void Item(const Fill& fill) {
    json_.BeginObject();
    fill();
    json_.EndObject();
  }
  void Object(std::string_view key, const Fill& fill) {
    json_.Key(key);
    Item(fill);
  }
  void Array(std::string_view key, const Fill& fill) {
    json_.Key(key);
    json_.BeginArray();
    fill();
    json_.EndArray();
  }

  void WriteSchema(const TypeSchema& schema, std::string_view description = {}) {
    const auto reference = [&] {
      Text("$ref", "#/components/schemas/" + std::string(schema.name));
    };
    // OpenAPI 3.0 ignores whatever stands beside a reference, and cannot add null to what it names.
    if (schema.type.empty() && schema.nullable) {
      WriteReport(description_.reports.at(schema.name));
    } else if (schema.type.empty()) {
      description.empty() ? reference() : Array("allOf", [&] { Item(reference); });
    }
    Text("type", schema.type);
    Text("format", schema.format);
    Text("description", description);
    if (schema.nullable) Flag("nullable", true);
    for (const TypeSchema& item : schema.items) Object("items", [&] { WriteSchema(item); });
  }

  void WriteReport(const std::vector<SchemaMember>& members) {
    Text("type", "object");
    Object("properties", [&] {
      for (const SchemaMember& each : members)
        Object(each.name, [&] { WriteSchema(each.schema, each.description); });
    });
    if (!members.front().required) return;
    Array("required", [&] {
      for (const SchemaMember& each : members) json_.Value(each.name);
    });
  }

  void WriteParameter(std::string_view place, const SchemaMember& parameter, const Fill& more) {
    Item([&] {
      Text("name", parameter.name);
      Text("in", place);
      Text("description", parameter.description);
      Flag("required", parameter.required);
      Object("schema", [&] {
        WriteSchema(parameter.schema);
        if (more) more();
      });
    });
  }

  void WriteContent(std::string_view key, std::string_view description, std::string_view media_type,
                    const TypeSchema& schema) {
    Object(key, [&] {
      Text("description", description);
      Object("content",
             [&] { Object(media_type, [&] { Object("schema", [&] { WriteSchema(schema); }); }); });
    });
  }

  void WriteOperation(const ApiOperation& operation) {
    const RouteSpec& route = *operation.route;
    Text("operationId", route.name);
    Text("description", route.summary);
    Text("x-right", RightOf(route.need));
    Array("security", [&] {
      Item([] {});
      if (route.need != Need::kNothing) Item([&] { Array("password", [] {}); });
    });
    Array("parameters", [&] {
      for (const SchemaMember& each : operation.in_path) WriteParameter("path", each, {});
      for (const SchemaMember& each : operation.in_query) WriteParameter("query", each, {});
      if (!operation.has_text) return;
      WriteParameter("query", {"format", "Without it the response is text.", {.type = "string"}},
                     [&] {
                       Array("enum", [&] { json_.Value(std::string_view("json")); });
                       Text("default", "json");
                     });
    });
    for (const SchemaMember& body : operation.in_body) {
      WriteContent("requestBody", body.description, kBinaryType, body.schema);
    }
    const std::string_view media_type = operation.response.name.empty()
                                            ? route.media_type.substr(0, route.media_type.find(';'))
                                            : kJsonType;
    Object("responses", [&] {
      WriteContent("200", "Success.", media_type, operation.response);
      if (route.negative_status != 0) {
        WriteContent(std::to_string(route.negative_status), "The answer is no.", media_type,
                     operation.response);
      }
      WriteContent("default", route.errors.empty() ? "An error, with its reason." : route.errors,
                   "text/plain", {.type = "string"});
    });
  }

  const ApiDescription& description_;
  kafka::JsonText json_;
};

}  // namespace

std::string OpenApiDocument(std::string_view release) {
  ApiDescription description;
  route::ForEachTyped([&](const auto& each) { description.Add(each); });
  return OpenApiWriter(description).Write(release);
}

}  // namespace kronika::broker::admin
