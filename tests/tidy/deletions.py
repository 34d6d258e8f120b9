"""Calls that end data stand only in files that the table of rule G1 accounts for (docs/internals/safety.md).

Most such functions take a DeletionPermit, so the compiler sends their callers to the gate. Those below cannot: they lie in a lower layer,
or also serve committed entries and operators.
"""

import re

from tree import blank

CALLERS = {
    r"[.>]DeleteRecords\(": ("kafka/api/21_delete_records.cc", "partition/replica.cc", "replicas/retention.cc"),
    r"\bSet(Log|Local)?Start\(": ("partition/log_upkeep.cc", "partition/machine/apply_control.cc",
                                  "partition/machine/replica_machine.cc", "partition/replica_log.cc", "partition/replica_tiers.cc"),
    r"\bCompactionTask\b": ("partition/log_upkeep.cc",),
    r"\bstore_?(\.|->)Delete\(": ("bucket/folder_sweeper.cc", "bucket/mark_writer.cc", "tiering/extent_remover.cc"),
    r"\bRemovalOf\(|\.intent = \S*(kDiscard|kForGood)": ("controller/controller_service.cc", "replicas/discards.cc"),
    r"\bop::ReplaceReplica::Request\b": ("replicas/replica_replacer.cc", "rpc/calls.cc"),
    r"\bRemoveExpiredTokens\(": ("controller/controller_service.cc",),
    r"\bEndDeadLetters\(": ("share/dead_letter_sender.cc", "share/in_flight_records.cc"),
}


def check(tree):
    for name in tree.files((".cc",)):
        if not name.startswith("broker/"):
            continue
        code = blank(tree.text(name))
        for pattern, callers in CALLERS.items():
            if name.removeprefix("broker/") not in callers and (found := re.search(pattern, code)):
                line = code.count("\n", 0, found.start()) + 1
                yield (f"{name}:{line}: this ends data: get a permit from the DeletionGate, add a row to the table of G1 in "
                       "docs/internals/safety.md, and the file to tests/tidy/deletions.py")
