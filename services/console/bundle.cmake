# Bundles page/ and writes it as C++: cmake -DKRONIKA_PAGE=AUTO|ON|OFF -DOUTPUT=page_files.cc -P bundle.cmake
# Packages are installed beside OUTPUT, never among the sources. Without them OUTPUT holds the reason in place of the page.
cmake_minimum_required(VERSION 4.4)
set(page ${CMAKE_CURRENT_LIST_DIR}/page)
get_filename_component(work ${OUTPUT} DIRECTORY)
set(modules ${work}/node_modules)
set(esbuild ${modules}/.bin/esbuild)

# Sets `why` if the packages of the lock file cannot be had.
function(install_packages)
  execute_process(COMMAND node --version OUTPUT_VARIABLE node ERROR_QUIET)
  string(REGEX MATCH "[0-9.]+" node "${node}")
  if(node AND node VERSION_LESS 26)
    set(why "it needs Node.js 26, and this is ${node}. Install that" PARENT_SCOPE)
    return()
  endif()
  find_program(npm npm)
  if(NOT npm)
    set(why "npm was not found. Install Node.js 26 with npm" PARENT_SCOPE)
    return()
  endif()
  file(SHA256 ${page}/package-lock.json lock)
  if(EXISTS ${modules}/.installed-${lock})
    return()
  endif()
  file(COPY ${page}/package.json ${page}/package-lock.json DESTINATION ${work})
  execute_process(COMMAND ${npm} ci --ignore-scripts --no-audit --no-fund --no-update-notifier --prefer-offline
    --fetch-retries=0 --fetch-timeout=30000
    WORKING_DIRECTORY ${work} TIMEOUT 120 RESULT_VARIABLE failed OUTPUT_QUIET)
  if(NOT failed)  # npm also succeeds without esbuild's program, which is an optional package
    execute_process(COMMAND ${esbuild} --version RESULT_VARIABLE failed OUTPUT_QUIET)
  endif()
  if(failed)
    set(why "npm could not install Preact, uPlot and esbuild. Give it access to the network" PARENT_SCOPE)
  else()
    file(TOUCH ${modules}/.installed-${lock})
  endif()
endfunction()

# Adds a file of bundle/ to `files`. Its digest makes OUTPUT change with it, because ccache does not follow #embed.
function(embed name)
  file(SHA256 ${work}/bundle/${name} digest)
  set(files "${files}  if (name == \"${name}\") {  // ${digest}
    static constexpr unsigned char kBytes[] = {
#embed \"bundle/${name}\"
    };
    return std::string_view(reinterpret_cast<const char*>(kBytes), sizeof(kBytes));
  }
" PARENT_SCOPE)
endfunction()

if(KRONIKA_PAGE)
  install_packages()
else()
  set(why "the CMake option KRONIKA_PAGE was OFF. Configure with -DKRONIKA_PAGE=ON")
endif()

if(why)
  set(why "This kronika was built without the console's page: ${why}, then run `cmake --workflow --preset release` again.")
  if(KRONIKA_PAGE STREQUAL AUTO)
    message(WARNING ${why})
  elseif(KRONIKA_PAGE)
    message(FATAL_ERROR ${why})
  endif()
else()
  set(ENV{NODE_PATH} ${modules})
  execute_process(COMMAND ${esbuild} ${page}/console.jsx --outdir=${work}/bundle --bundle --minify --target=es2022
    --jsx=automatic --jsx-import-source=preact --log-level=warning
    "--banner:js=/* Contains Preact and uPlot, under the MIT licence: see preact-licence.txt and uplot-licence.txt beside this file. */"
    COMMAND_ERROR_IS_FATAL ANY)
  file(COPY_FILE ${page}/index.html ${work}/bundle/index.html)
  file(COPY_FILE ${page}/icon.svg ${work}/bundle/icon.svg)
  file(COPY_FILE ${modules}/preact/LICENSE ${work}/bundle/preact-licence.txt)
  file(COPY_FILE ${modules}/uplot/LICENSE ${work}/bundle/uplot-licence.txt)
  foreach(name index.html icon.svg console.js console.css preact-licence.txt uplot-licence.txt)
    embed(${name})
  endforeach()
endif()
configure_file(${CMAKE_CURRENT_LIST_DIR}/page_files.cc.in ${OUTPUT} @ONLY)
