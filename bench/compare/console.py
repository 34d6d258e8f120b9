"""What the console costs one large broker: its processor time at rest, and the time and the longest turn of each view.

Topics and groups are those of turns.py. The program is build/release/kronika, or KRONIKA_BIN.
"""

import argparse
import statistics
import time
import urllib.request

import turns
from process import cpu_seconds

VIEWS = (("traffic", ""), ("traffic", "topic=topic-0"), ("lag", "group=group-0"), ("groups", "topic=topic-0"), ("moves", ""),
         ("deleted", ""), ("topics", ""), ("cluster", ""), ("groups", ""))


def view_ms(port: int, view: str, form: str) -> float:
    began = time.monotonic()
    request = urllib.request.Request(f"http://127.0.0.1:{port}/console/api/{view}", form.encode(), {"X-Kronika-Console": "1"})
    with urllib.request.urlopen(request, timeout=turns.PATIENCE_SECONDS) as answer:
        answer.read()
    return (time.monotonic() - began) * 1000


def main() -> None:
    parser = argparse.ArgumentParser(prog="bench/run.sh console", description=__doc__)
    parser.add_argument("--topics", type=int, default=1000, help="and as many groups")
    parser.add_argument("--seconds", type=int, default=60, help="at rest")
    words = parser.parse_args()
    if words.topics < turns.TOPICS_PER_GROUP or words.seconds <= 0:
        parser.error(f"at least {turns.TOPICS_PER_GROUP} topics and one second are needed")
    topics = [f"topic-{number}" for number in range(words.topics)]
    with turns.started(1) as brokers:
        for first in range(0, len(topics), turns.TOPICS_PER_REQUEST):
            turns.create(brokers, topics[first:first + turns.TOPICS_PER_REQUEST])
        turns.commit(brokers, len(topics), topics)
        before = cpu_seconds(brokers.pid(0))
        time.sleep(words.seconds)
        print(f"at rest: {(cpu_seconds(brokers.pid(0)) - before) * 1000 / words.seconds:.1f} ms of processor time a second", flush=True)
        logs = turns.Logs(brokers)
        logs.news()
        for view, form in VIEWS:
            took = statistics.median(view_ms(brokers.admin_port(0), view, form) for _ in range(turns.ROUNDS))
            time.sleep(0.2)  # the log is written by another thread
            longest = max(((int(cpu), cause) for _, cpu, cause in turns.TURN.findall(logs.news())), default="<= 50")
            print(f"{view:8} {form:14} {took:7.1f} ms; longest turn in ms: {longest}", flush=True)


if __name__ == "__main__":
    main()
