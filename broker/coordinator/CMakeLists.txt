# What both coordinators share is in this folder's headers.
add_subdirectory(transaction)
add_subdirectory(group)
add_subdirectory(share)
