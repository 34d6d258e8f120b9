// `kronika links`: Kafka's tools by their own names.
#include <unistd.h>

#include <filesystem>
#include <system_error>

#include "cmd/cli/client_arguments.h"
#include "cmd/kafka_tools/tool.h"

namespace kronika::cmd {
namespace {

namespace fs = std::filesystem;

int Make(const Arguments& arguments) {
  const fs::path folder = arguments.Text("FOLDER");
  std::error_code error;
  const fs::path program = fs::read_symlink("/proc/self/exe", error);
  if (!error) fs::create_directories(folder, error);
  if (error) return OperationError({ErrorCode::kIo, error.message(), folder});
  for (const std::string& name : ToolNames()) {
    const fs::path link = folder / (name + ".sh");
    const bool is_link = fs::is_symlink(link, error);
    if (fs::exists(link, error) && !is_link)
      return OperationError(
          {ErrorCode::kAlreadyExists, "the file exists and is not a symbolic link", link});
    if (is_link) fs::remove(link, error);
    fs::create_symlink(program, link, error);
    if (error) return OperationError({ErrorCode::kIo, error.message(), link});
    PrintLine(link.string());
  }
  return kExitOk;
}

}  // namespace

CommandList LinkCommands() {
  return {{.noun = "links",
           .help = "Create symbolic links named after Kafka's tools, such as kafka-topics.sh, that "
                   "accept the same flags",
           .options = {{.name = "FOLDER", .value = "FOLDER", .help = "Where", .required = true}},
           .run = &Make}};
}

}  // namespace kronika::cmd
