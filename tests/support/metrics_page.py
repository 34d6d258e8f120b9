"""The tables of docs/reference/metrics.md, made from what brokers serve at /metrics. The text around them is written by hand."""

import re
from typing import NamedTuple

from process import ROOT

PAGE = ROOT / "docs/reference/metrics.md"
TABLE_HEAD = "| name | type | meaning |\n|---|---|---|\n"

# A metric belongs under the first heading whose pattern matches the start of its name, without `kronika_`.
SECTIONS = {
    "Cluster and partitions": "cluster_|brokers_listed|controller_id|is_controller",
    "Topics": "topic_|produce_|schema_validation_",
    "Memory": "memory_|request_memory_|fetch_memory_|tail_cache_|share_read_",
    "Requests": "request|quota_|fetch_",
    "Connections": "connections|crypto_|client_",
    "Authentication and audit": "audit_|log_|logins_|oauth_|tls_",
    "Consumer groups": "consumer_group",
    "Share groups": "share_",
    "Transactions": "transaction",
    "Disk": "data_dir_|disk_|journal_|checkpoints_",
    "Retention, compaction and repair": "retention_|deletions_|compaction_|scrub_|replicas_|segment_",
    "Replication": "groups|leadership|broker_unfit|install|catch_up_|move_|balance_",
    "Peers": "peer_",
    "Tiered storage": "storage_",
    "Mirrors": "mirror_",
    "Schema registry": "schema_registry_",
    "Build and process": "build_|broker_id|ready|health_|worker_|shard|network_thread_|process_",
    "Client telemetry": "telemetry_",
}


class Metric(NamedTuple):
    kind: str
    help: str
    labels: tuple[str, ...] | None  # None without a sample


def parse(scrapes: list[str]) -> dict[str, Metric]:
    text = "".join(scrapes)
    helps = dict(re.findall(r"(?m)^# HELP (\S+) (.*)$", text))
    labels = {name: tuple(label for label in re.findall(r'(\w+)="(?:\\.|[^"\\])*"', pairs) if label != "le")
              for name, pairs in re.findall(r"(?m)^(\w+)(.*)$", text)}
    return {name: Metric(kind, helps[name], labels.get(f"{name}_bucket" if kind == "histogram" else name))
            for name, kind in re.findall(r"(?m)^# TYPE (\S+) (\S+)$", text)}


def section_of(name: str) -> str:
    headings = [heading for heading, pattern in SECTIONS.items() if re.match(pattern, name.removeprefix("kronika_"))]
    assert headings, f"{name} has no section; add it to SECTIONS in {__file__}"
    return headings[0]


def row(name: str, metric: Metric) -> str:
    labels = f"{{{','.join(metric.labels)}}}" if metric.labels else ""
    return f"| `{name}{labels}` | {metric.kind} | {metric.help} |\n"


def with_tables(text: str, metrics: dict[str, Metric]) -> str:
    """`text` with a row for each metric, and no other rows, in the tables of its sections."""
    for heading in SECTIONS:
        table = re.search(rf"(?m)^## {heading}\n(?:(?!#).*\n)*?{re.escape(TABLE_HEAD)}((?:\|.*\n)*)", text)
        assert table, f"{PAGE.name} has no table of metrics under '{heading}'"
        rows = "".join(row(name, metrics[name]) for name in sorted(metrics) if section_of(name) == heading)
        text = text[:table.start(1)] + rows + text[table.end(1):]
    return text
