"""What an answer gives away, in one line, and the file of these lines as Apache Kafka answered them."""

import re
from pathlib import Path

from schemas import ERRORS

FILE = Path(__file__).with_name("kafka.txt")
HEAD = """\
# What Apache Kafka 4.4.0 with its StandardAuthorizer answers to cases.py; test_rights_matrix.py writes and reads this file.
# A line of callers is followed by their answer. "topic:read" has only that right, and "-topic:read" has everything with that one
# denied. A caller that is left out gets the answer of "nothing", or with a minus that of "everything".
"""
ERROR_NAMES = {code: name for name, code in ERRORS.items()}
NAMES = ("name", "topic", "topic_name", "group_id", "key", "resource_name", "user", "transactional_id")
TOLD_IF_ANY = ("records", "configs", "acls", "credential_infos", "host", "group_state", "log_dir", "active_producers", "transaction_state")
TOLD_IF_NOT_NEGATIVE = ("base_offset", "high_watermark", "offset", "low_watermark", "committed_offset", "producer_id", "num_partitions",
                        "start_offset")


def facts(part, stage):
    out = [key for key in TOLD_IF_ANY if part.get(key)] + [key for key in TOLD_IF_NOT_NEGATIVE if part.get(key, -1) >= 0]
    out += [f"operations={value:#x}" for key, value in part.items() if key.endswith("authorized_operations") and value >= 0]
    if any(part.get("topic_id", b"")):
        out.append("id" if part.get("name") else f"id-of-{stage.names_by_id.get(part['topic_id'], 'none')}")
    return out


def summary(part, stage, denials_only):
    """Names, error codes and which facts are told. Lists are sorted, and without what earlier cases left behind."""
    name = next((part[key] for key in NAMES if part.get(key)), "")
    if re.fullmatch(r"mine-\d+", name) and name != stage.mine:
        return ""
    words = [name]
    if (code := part.get("error_code", part.get("partition_error_code"))) is not None:
        error = ERROR_NAMES[code]
        words.append("passes" if denials_only and "AUTHORIZATION" not in error else error)
    if not denials_only:
        words += facts(part, stage)
    for key, value in part.items():
        if isinstance(value, list) and key not in TOLD_IF_ANY:
            inner = sorted(filter(None, (summary(each, stage, denials_only) for each in value if isinstance(each, dict))))
            words.append(f"({', '.join(inner)})" if inner else "")
    return re.sub(r"mine-\d+", "mine", " ".join(filter(None, words)))


def usual(caller):
    return "everything" if caller.startswith("-") else "nothing"


def read(callers):
    """{case: {caller: answer}}"""
    out = {}
    for section in FILE.read_text().split("\n== ")[1:]:
        title, *lines = section.splitlines()
        told = {caller: answer.strip() for some, answer in zip(lines[::2], lines[1::2], strict=True) for caller in some.split()}
        out[title] = {caller: told.get(caller, told[usual(caller)]) for caller in callers}
    return out


def write(cases):
    text = HEAD
    for title, answers in cases.items():
        callers = {}
        for caller, answer in answers.items():
            if caller in ("nothing", "everything") or answer != answers[usual(caller)]:
                callers.setdefault(answer, []).append(caller)
        text += f"\n== {title}\n" + "".join(f"{' '.join(some)}\n    {answer}\n" for answer, some in callers.items())
    FILE.write_text(text)
