#!/bin/bash
# A broker's preStop hook: waits, for $1 seconds at most, # A broker that has just died is missed only after a second, and nobody answers while a controller is elected.
consents=0 answered=0
while ((SECONDS < $1 && SECONDS - answered < 15)); do
  case $(kronika broker can-stop "$id") in
    "") consents=0 ;;
    *"away or behind"*) consents=0 answered=$SECONDS ;;
    *) ((++consents < 2)) || break ;;
  esac
  sleep 2
done
