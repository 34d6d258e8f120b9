"""The clients that the tests drive, each as a function that runs it to its end; a missing one skips its tests."""

import functools
import importlib.util
import json
import os
import shutil
import textwrap
import unittest
from pathlib import Path

from process import ROOT, run

DEBIAN_PYTHON = Path("/usr/bin/python3")  # its kafka-python 2.0 stands for old clients
NEW_PYTHON = Path.home() / ".cache" / "kronika-clients" / "python" / "bin" / "python"
KAFKAJS = ROOT / "tests" / "clients" / "kafkajs"
# With kafka-python's default of 30 s, a client may stay away from a restarted broker for longer than a test waits.
RECONNECT_BACKOFF_MAX_MS = 1000
# Configuring log4j-core takes a large part of a short-lived JVM's time. This logger writes the same warnings to standard error.
JAVA_SIMPLE_LOG = ("-Dlog4j2.loggerContextFactory=org.apache.logging.log4j.simple.SimpleLoggerContextFactory",
                   "-Dorg.apache.logging.log4j.simplelog.level=WARN")


def needs(*programs):
    """Decorates a test class or case: skipped when a program is not installed."""
    missing = [program for program in programs if shutil.which(program) is None]
    return unittest.skipIf(missing, f"not installed: {', '.join(missing)}")


def needs_kafka_python():
    return unittest.skipIf(importlib.util.find_spec("kafka") is None, "not installed: kafka-python")


@functools.cache
def debian_kafka_python():
    """The version of the distribution's kafka-python; skips the test if there is none."""
    done = DEBIAN_PYTHON.exists() and run([DEBIAN_PYTHON, "-c", "import kafka; print(kafka.__version__)"], check=False)
    if not done or done.returncode != 0:
        raise unittest.SkipTest("not installed: python3-kafka")
    return done.stdout.strip()


def copy_go_pins(module, folder):
    """Lets a Go program in `folder` build with the modules that tests/fetch.sh got for the folder `module`."""
    for file in ("go.mod", "go.sum"):
        shutil.copy(module / file, folder)


def producer(bootstrap, **settings):
    """A kafka-python producer without idempotence and retries. The library's defaults would hide a broker's errors from the test."""
    import kafka
    defaults = {"acks": "all", "enable_idempotence": False, "retries": 0, "reconnect_backoff_max_ms": RECONNECT_BACKOFF_MAX_MS}
    return kafka.KafkaProducer(bootstrap_servers=bootstrap, **defaults | settings)


def kcat(bootstrap, *words, stdin=None, seconds=60, check=True):
    return run(["kcat", "-b", bootstrap, *words], seconds, check, stdin=stdin).stdout


def kcat_metadata(bootstrap, *words):
    """What `kcat -L -J` says, as an object."""
    return json.loads(kcat(bootstrap, "-L", "-J", *words))


def java(name, *words, stdin=None, seconds=120, check=True):
    """One of Kafka's own tools; skips the test when Java, Maven or the jars are not to be had."""
    options = " ".join((*JAVA_SIMPLE_LOG, os.environ.get("JDK_JAVA_OPTIONS", "")))
    done = run([ROOT / "bench" / "peer" / "kafka.sh", "tool", name, *words], seconds, False, {"JDK_JAVA_OPTIONS": options}, stdin)
    if done.returncode == 77:
        raise unittest.SkipTest(done.stderr.strip().splitlines()[-1])
    if check and done.returncode != 0:
        raise AssertionError(f"{name}: exit code {done.returncode}\n{done.stdout}{done.stderr}")
    return done.stdout


def python_command(script, *words):
    """Runs `script` beside the Python clients of the matrix, which include kafka-python and confluent-kafka."""
    if not NEW_PYTHON.exists():
        raise unittest.SkipTest("not installed: newer clients for Python (tests/fetch.sh says why)")
    return [NEW_PYTHON, "-c", textwrap.dedent(script), *map(str, words)]


def python(script, *words, seconds=120):
    return run(python_command(script, *words), seconds).stdout


def needs_kafkajs():
    if shutil.which("node") is None or not (KAFKAJS / "node_modules" / "kafkajs").exists():
        raise unittest.SkipTest("not installed: node or kafkajs (deploy/setup.sh --tests says why)")


def kafkajs(act, bootstrap, topic, seconds=60):
    """The values that the act told, in order."""
    needs_kafkajs()
    done = run(["node", KAFKAJS / "act.js", act, bootstrap, topic], seconds)
    return [json.loads(line) for line in done.stdout.splitlines()]


def lines(text):
    return [line for line in text.splitlines() if line]


