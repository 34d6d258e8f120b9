"""What all linters share: which files they read, what fails, and how passes are recorded (decision 0061).

A pass is a digest of a file's name, its content and the linter's configuration, kept in a cache outside the repository. A file that
has one is not linted again in the short form, except for a sample in CI, which is drawn from the commit id.
"""

import hashlib
import os
import random
import re
import shutil
import subprocess
from collections import defaultdict
from concurrent.futures import ThreadPoolExecutor
from typing import NamedTuple

import older_files
import pass_cache

DIAGNOSTIC = re.compile(r"^(?P<file>[^\s:]+):(?P<line>\d+):(?:\d+:)? (?P<text>.*)$", re.MULTILINE)


class Finding(NamedTuple):
    file: str
    line: int
    text: str

    def __str__(self):
        return f"{self.file}:{self.line}: {self.text}"


class LintError(Exception):
    """The linter could not analyze a batch, so none of its files passes."""


def run(tree, command, folder=".", parse=DIAGNOSTIC.finditer, codes=(1,)):
    """The findings of a program that exits with one of `codes` if it has any. `parse` yields the file, line and text of each."""
    done = subprocess.run(command, cwd=tree.root / folder, capture_output=True, text=True, errors="replace", check=False)
    output = f"{done.stdout}\n{done.stderr}"
    if done.returncode == 0:
        return []
    if done.returncode not in codes or not (found := list(parse(output))):
        raise LintError(f"{command[0]} exited with code {done.returncode}: {output[-2000:].strip()}")
    return [Finding(os.path.relpath(tree.root / folder / each["file"], tree.root), int(each["line"]), each["text"]) for each in found]


def by_folder(names):
    folders = defaultdict(list)
    for name in names:
        folders[os.path.dirname(name)].append(name)
    return list(folders.values())


class Linter:
    name = ""  # of the check, and of its table of passes
    suffixes = ()
    programs = ()
    options = ()  # of the command line; changing them or a file of `settings` invalidates all passes
    settings = ()
    reads_older_files = False
    is_slow = False  # without a cache it reads only what has changed, and a sample

    def __init__(self, long_form=False, sampling=False):
        self.long_form = long_form
        self.sampling = sampling

    def batches(self, tree, names):
        """Divides `names` into lists that are linted together."""
        return [names]

    def findings(self, tree, batch):
        raise NotImplementedError

    def missing(self, tree):
        """What the linter needs and this machine lacks, or None."""
        absent = [os.path.basename(program) for program in self.programs if not shutil.which(program)]
        return f"{absent[0]} is not installed (deploy/setup.sh --tests installs it)" if absent else None

    def digests(self, tree):
        """{name: the pass that it needs}"""
        exempt = () if self.reads_older_files else older_files.read(tree)
        configuration = [*map(os.path.basename, self.programs), *self.options, *map(tree.text, self.settings)]
        return {name: hashlib.sha256("\0".join([*configuration, name, tree.text(name)]).encode()).hexdigest()[:16]
                for name in tree.files(self.suffixes) if name not in exempt}

    def valid_passes(self, tree, digests):
        return {} if self.long_form else dict(pass_cache.read(self.name).items() & digests.items())

    def sample(self, tree, passes):
        """The files to lint despite their passes: one that the commit id draws, and the rest of its batch, which costs little more."""
        commit = older_files.git(tree, "rev-parse", "--verify", "--quiet", "HEAD") if self.sampling and passes else None
        if not commit:
            return []
        drawn = random.Random(commit[0]).choice(sorted(passes))
        return next(batch for batch in self.batches(tree, sorted(passes)) if drawn in batch)

    def skip(self, tree):
        if reason := self.missing(tree):
            digests = self.digests(tree)
            return reason if self.sampling or self.valid_passes(tree, digests) != digests else None
        return None

    def results(self, tree, names):
        """Yields each batch with the future of its findings."""
        pool = ThreadPoolExecutor(os.cpu_count())
        try:
            yield from [(batch, pool.submit(self.findings, tree, batch)) for batch in (self.batches(tree, names) if names else ())]
        finally:
            pool.shutdown(cancel_futures=True)

    def check(self, tree, recording=False):
        older, digests = older_files.read(tree), self.digests(tree)
        passes = self.valid_passes(tree, digests)
        if self.is_slow and not (recording or self.long_form or pass_cache.read(self.name)):
            changed = pass_cache.changed_files(tree)
            passes = {name: digest for name, digest in digests.items() if changed.isdisjoint((name, *self.settings))}
            print(f"{self.name}: there is no cache of passes, so {len(passes)} unchanged files are trusted", flush=True)
        for name in self.sample(tree, passes):
            del passes[name]
        found, reported = defaultdict(set), set()
        for batch, result in self.results(tree, sorted(digests.keys() - passes.keys())):
            try:
                for finding in result.result():
                    # A batch can reveal a finding in another file, such as a template that it instantiates.
                    if finding.file in batch or (finding.file in digests and finding.file not in older):
                        found[finding.file].add(finding)
            except LintError as error:
                yield f"{batch[0]} and its batch could not be linted: {error}"
                continue
            passes |= {name: digests[name] for name in batch}
            for name, findings in sorted(found.items()):
                tolerated = older.get(name, 0)
                if tolerated is not None and len(findings) > tolerated:
                    passes.pop(name, None)
                    note = f" (one of {len(findings)} findings; this older file may keep {tolerated})" if tolerated else ""
                    yield from (f"{finding}{note}" for finding in sorted(findings - reported))
                    reported |= findings
            if recording:
                older_files.lower(tree, {name: len(found.get(name, ())) for name in batch})
                pass_cache.write(self.name, passes)
        if recording:
            pass_cache.write(self.name, passes)

    def record(self, tree):
        return self.check(tree, recording=True)
