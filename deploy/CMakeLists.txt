# What `cmake --install` puts in place. package.sh adds the private libraries and the service.
# The program looks into lib/kronika beside its own folder first. The older kind of that path, DT_RPATH, also counts for the
# libraries' own libraries. It has that path in the build tree, too: CMake would keep room for it with empty entries, which mean the
# current folder.
set_target_properties(kronika PROPERTIES INSTALL_RPATH "$ORIGIN/../lib/kronika" BUILD_WITH_INSTALL_RPATH ON)
target_link_options(kronika PRIVATE LINKER:--disable-new-dtags)

install(TARGETS kronika RUNTIME DESTINATION bin)
install(FILES ../README.md ../CHANGELOG.md ../CONTRIBUTING.md ../SECURITY.md ../LICENSE DESTINATION share/doc/kronika)
# The manual links to these.
foreach(folder bench broker metadata raft wal wal/log tests/clients/matrix)
  install(FILES ../${folder}/README.md DESTINATION share/doc/kronika/${folder})
endforeach()
install(DIRECTORY monitoring DESTINATION share/doc/kronika/deploy)
install(FILES ${CMAKE_BINARY_DIR}/services/console/node_modules/preact/LICENSE DESTINATION share/doc/kronika/licences RENAME preact OPTIONAL)
install(FILES ${CMAKE_BINARY_DIR}/services/console/node_modules/uplot/LICENSE DESTINATION share/doc/kronika/licences RENAME uplot OPTIONAL)
install(DIRECTORY ../docs DESTINATION share/doc/kronika)
install(FILES ../config/kronika.yaml DESTINATION share/kronika)
install(DIRECTORY monitoring DESTINATION share/kronika)

# The program itself writes its man pages and its completion scripts.
if(CMAKE_CROSSCOMPILING)
  set(emulator "\"${CMAKE_CROSSCOMPILING_EMULATOR}\"")
endif()
set(man ${CMAKE_CURRENT_BINARY_DIR}/man1)
install(CODE "file(MAKE_DIRECTORY \"${man}\")
              execute_process(COMMAND ${emulator} \"$<TARGET_FILE:kronika>\" __man \"${man}\" COMMAND_ERROR_IS_FATAL ANY)")
install(DIRECTORY ${man} DESTINATION share/man)

function(kronika_install_completion shell folder name)
  set(script ${CMAKE_CURRENT_BINARY_DIR}/completion.${shell})
  install(CODE "execute_process(COMMAND ${emulator} \"$<TARGET_FILE:kronika>\" completion ${shell} OUTPUT_FILE \"${script}\"
                                COMMAND_ERROR_IS_FATAL ANY)")
  install(FILES ${script} DESTINATION ${folder} RENAME ${name})
endfunction()
kronika_install_completion(bash share/bash-completion/completions kronika)
kronika_install_completion(zsh share/zsh/vendor-completions _kronika)
kronika_install_completion(fish share/fish/vendor_completions.d kronika.fish)
