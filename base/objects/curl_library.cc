// See curl_library.h.
#include "base/objects/curl_library.h"

#include <dlfcn.h>
#include <fmt/format.h>

namespace kronika {
namespace {

constexpr unsigned kCurlVersionMin = 0x075800;  // 7.88

std::unexpected<Error> NoCurl(std::string_view why) {
  return Fail(
      ErrorCode::kInvalidArgument,
      fmt::format("object storage requires libcurl 7.88 or later ({}); install libcurl4", why));
}

Result<CurlLibrary> OpenCurl() {
  void* const library = ::dlopen("libcurl.so.4", RTLD_NOW | RTLD_LOCAL);
  if (library == nullptr) return NoCurl(::dlerror());
  const char* missing = nullptr;
  const auto find = [&]<class Function>(Function& function, const char* name) {
    function = reinterpret_cast<Function>(::dlsym(library, name));
    if (function == nullptr) missing = name;
  };
  decltype(&curl_global_init) global_init = nullptr;
  decltype(&curl_version_info) version_info = nullptr;
  CurlLibrary out;
  find(global_init, "curl_global_init");
  find(version_info, "curl_version_info");
  find(out.easy_init, "curl_easy_init");
  find(out.easy_cleanup, "curl_easy_cleanup");
  find(out.easy_reset, "curl_easy_reset");
  find(out.easy_setopt, "curl_easy_setopt");
  find(out.easy_getinfo, "curl_easy_getinfo");
  find(out.easy_header, "curl_easy_header");
  find(out.easy_strerror, "curl_easy_strerror");
  find(out.multi_init, "curl_multi_init");
  find(out.multi_cleanup, "curl_multi_cleanup");
  find(out.multi_add_handle, "curl_multi_add_handle");
  find(out.multi_remove_handle, "curl_multi_remove_handle");
  find(out.multi_perform, "curl_multi_perform");
  find(out.multi_poll, "curl_multi_poll");
  find(out.multi_wakeup, "curl_multi_wakeup");
  find(out.multi_info_read, "curl_multi_info_read");
  find(out.slist_append, "curl_slist_append");
  find(out.slist_free_all, "curl_slist_free_all");
  if (missing != nullptr) return NoCurl(fmt::format("the installed version lacks {}", missing));
  if (global_init(CURL_GLOBAL_DEFAULT) != CURLE_OK) return NoCurl("it failed to initialize");
  const auto* const version = version_info(CURLVERSION_NOW);
  if (version->version_num < kCurlVersionMin)
    return NoCurl(fmt::format("the installed version is {}", version->version));
  return out;
}

}  // namespace

const Result<CurlLibrary>& LoadCurl() {
  static const Result<CurlLibrary> kLibrary = OpenCurl();
  return kLibrary;
}

}  // namespace kronika
