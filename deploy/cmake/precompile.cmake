# Precompiled headers: what most units include is read once for all targets of a kind.
set(KRONIKA_STANDARD_HEADERS <algorithm> <charconv> <chrono> <cstdint> <deque> <expected> <functional> <map> <memory> <optional> <ranges>
  <set> <span> <string> <string_view> <unordered_map> <utility> <variant> <vector> <fmt/format.h>)

# kronika_precompile(TARGET KIND [header ...]): the first target of a kind names the headers that it adds to the standard ones.
function(kronika_precompile target kind)
  if(NOT KRONIKA_PRECOMPILE)
    return()
  endif()
  get_property(first GLOBAL PROPERTY kronika_precompiled_${kind})
  if(first)
    target_precompile_headers(${target} REUSE_FROM ${first})
  else()
    set_property(GLOBAL PROPERTY kronika_precompiled_${kind} ${target})
    target_precompile_headers(${target} PRIVATE ${KRONIKA_STANDARD_HEADERS} ${ARGN})
  endif()
endfunction()
