"""What the drivers of Python clients share: the command line, and what they tell; see ../README.md."""

import json
import os
import signal
import sys
import threading
from types import SimpleNamespace

PARTITIONS = 6
TRANSACTIONS = ((b"first", True), (b"aborted", False), (b"last", True))  # a value, and whether it is committed
NEW_PROTOCOL = os.environ.get("GROUP_PROTOCOL") == "consumer"
ended = threading.Event()


def tell(**what):
    print(json.dumps(what), flush=True)


def values_of(codec, count):
    """(partition, value) of each record to produce."""
    return [(number % PARTITIONS, f"{codec} {number} {'.' * 200}".encode()) for number in range(count)]


def main(acts):
    """Runs acts[argv[1]] with the other arguments; SIGTERM sets `ended`."""
    signal.signal(signal.SIGTERM, lambda *_: ended.set())
    acts[sys.argv[1]](*sys.argv[2:])


def only(results):
    """The one value of a dictionary."""
    result, = results.values()
    return result


def serve(connect, code_of):
    """Makes the calls that come on standard input. `connect` gives them by name, `code_of(error)` Kafka's error code."""
    calls = {}
    for line in sys.stdin:
        asked = SimpleNamespace(**json.loads(line))
        try:
            if asked.call == "connect":
                calls = connect(asked.bootstrap, getattr(asked, "authority", None))
            result = list(calls) if asked.call == "connect" else calls[asked.call](asked)
            print(json.dumps({"result": result}, default=repr, skipkeys=True), flush=True)
        except Exception as error:
            tell(error=code_of(error), text=repr(error))
