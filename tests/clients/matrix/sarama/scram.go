package main

// The example in docs/develop/clients.md needs this module. The import pins it, and has tests/fetch.sh download it.
import _ "github.com/xdg-go/scram"
