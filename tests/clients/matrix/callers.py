"""The clients that make single calls for a test, each in one process that stays; README.md has the contract."""

import json
import select
import subprocess

from drivers import DRIVERS, HERE, JVM

BY_NAME = {driver.name: driver for driver in DRIVERS}
SECONDS = 90  # for one call; more than the clients wait by themselves


class Refused(AssertionError):
    """A call ended with an error; `code` is Kafka's, or -1 for one of the client's own."""

    def __init__(self, code, text):
        super().__init__(f"error {code}: {text}")
        self.code = code


class Caller:
    """How a client of the matrix is started for calls: `words` follow the first word of its driver's command, or `program`."""

    def __init__(self, name, *words, program=None):
        self.name, self.driver = name, BY_NAME[name]
        self.command = [program or self.driver.command[0], *words]

    def missing(self):
        """Why it cannot be started here, or None."""
        return self.driver.missing()


class Conversation:
    """A caller's process. Its standard error goes to `log`."""

    def __init__(self, caller, log):
        self._log = log
        with log.open("ab") as errors:
            self._child = subprocess.Popen(caller.command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=errors, text=True)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self._child.kill()
        self._child.communicate()

    def call(self, call, **arguments):
        print(json.dumps({"call": call, **arguments}), file=self._child.stdin, flush=True)
        line = self._child.stdout.readline() if select.select([self._child.stdout], [], [], SECONDS)[0] else ""
        if not line:
            raise RuntimeError(f"{self._log.read_text()[-2000:]}\nthe client ended or hangs in {call}")
        answer = json.loads(line)
        if "error" in answer:
            raise Refused(answer["error"], answer["text"])
        return answer["result"]


JAVA = Caller("Java client", *JVM[1:], "Calls", program=JVM[0])
KAFKAJS = Caller("kafkajs", HERE / "node" / "calls_kafkajs.js")
FRANZ_GO = Caller("franz-go", "calls")
CONFLUENT = Caller("confluent-kafka-python", HERE / "python" / "calls_confluent.py")
CALLERS = (JAVA, CONFLUENT, Caller("kafka-python", HERE / "python" / "calls_kafka_python.py"), KAFKAJS, FRANZ_GO)
