// The classes of Google's Protobuf library that this folder's headers name. The library's own
// headers are slow to compile, so only source files include them.
#pragma once

namespace google::protobuf {
class Descriptor;
class DescriptorPool;
class DescriptorProto;
class FieldDescriptor;
class FileDescriptor;
class FileDescriptorProto;
class Message;
class MessageFactory;
class UninterpretedOption;
}  // namespace google::protobuf

namespace kronika::schema {
namespace pb = ::google::protobuf;
}
