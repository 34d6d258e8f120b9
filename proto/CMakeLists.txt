add_subdirectory(kmsgc)
add_subdirectory(kafka)
