// Reading the node file for a command: the file, the environment, --set.
//
// Main thread, before anything runs.
#pragma once

#include "broker/model/data_dir.h"
#include "cmd/cli/command.h"
#include "config/options.h"

namespace kronika::config {
struct CheckReport;
}

namespace kronika::cmd {

// The options that LoadNodeFile() reads.
std::vector<Option> NodeFileOptions();
// kNotFound and kIo for the file, kInvalidArgument for what it says.
// `path` is the option that names the file; if it is not given, the environment and --set say all.
Result<config::Options> LoadNodeFile(const Arguments& arguments,
                                     std::string_view path = "--config");
// What LoadNodeFile() would load.
Result<config::Sources> ReadNodeSources(const Arguments& arguments, std::string_view option);
// Prints the ignored properties and the warnings to standard error, as LoadNodeFile() does.
void PrintConfigWarnings(const config::CheckReport& report, const std::string& path);
// "PLAINTEXT://HOST:PORT,..."
std::string DescribeListeners(const std::vector<metadata::Listener>& listeners);
std::string AbsoluteDataDir(const config::Options& options);
// The keys that identify this broker, under Kafka's names.
metadata::ConfigMap NodeConfigsOf(const config::Options& options, const broker::DataDirSpecs& dirs);
// Prints the error as one line to the standard error stream.
int PrintError(const Error& error);

}  // namespace kronika::cmd
