"""Generates pairs of JSON Schemas, and looks for a counterexample to each with the library jsonschema.

    json_pairs.py SEED COUNT [verdicts]

prints one JSON line for each writer's schema: {"writer", "readers": [{"schema", "refuses"}]}. `refuses` lists a value that the writer
accepts and the reader does not, or is empty. Names, numbers and strings come from small pools, so that keywords meet each other.
With `verdicts`, a line is {"schema", "values", "invalid"} instead, where `invalid` has the indexes of the values that the schema refuses.
"""

import copy
import json
import random
import sys

from jsonschema import validators

DRAFTS = {4: "http://json-schema.org/draft-04/schema#", 6: "http://json-schema.org/draft-06/schema#",
          7: "http://json-schema.org/draft-07/schema#", 2019: "https://json-schema.org/draft/2019-09/schema",
          2020: "https://json-schema.org/draft/2020-12/schema"}
TYPES = ["null", "boolean", "integer", "number", "string", "array", "object"]
NAMES = ["a", "b", "ab"]
NUMBERS = [-1, 0, 0.5, 1, 2, 2.5, 3, 4, 6]
SCALARS = [None, True, False, *NUMBERS, "", "a", "b", "ab", "bab", "é"]
PATTERNS = ["^a", "^b", "b$", "^a?b", "a(?=b)"]
READERS, VALUES = 10, 300
RANDOM = random.Random(int(sys.argv[1]))


def some(pool, most=2):
    return RANDOM.sample(pool, RANDOM.randint(1, most))


def value(depth=2):
    kind = RANDOM.random()
    if depth == 0 or kind < 0.35:
        return RANDOM.choice(SCALARS)
    if kind < 0.6:
        return [value(depth - 1) for _ in range(RANDOM.randint(0, 3))]
    return {name: value(depth - 1) for name in RANDOM.sample([*NAMES, "c", "ba"], RANDOM.randint(0, 3))}


def keyword(draft, depth, nested):
    """A $ref appears only below a property or an item, which `nested` says, since a validator would else loop."""
    def inner():
        return schema(draft, depth - 1, True)

    def same():
        return schema(draft, depth - 1, nested)

    bound = RANDOM.choice(["minimum", "maximum"])
    makers = [(4, lambda: {"type": some(TYPES, 3)})] * 4 + [
        (4, lambda: {"enum": some([*SCALARS[3:], None, [], {"a": 1}], 3)}),
        (6, lambda: {"const": RANDOM.choice(SCALARS)}),
        (4, lambda: {bound: RANDOM.choice(NUMBERS)}),
        (4, lambda: {f"exclusive{bound.title()}": RANDOM.choice(NUMBERS)} if draft > 4
            else {bound: RANDOM.choice(NUMBERS), f"exclusive{bound.title()}": True}),
        (4, lambda: {"multipleOf": RANDOM.choice([0.5, 1, 2, 3])}),
        (4, lambda: {bound[:3] + RANDOM.choice(["Length", "Items", "Properties"]): RANDOM.randint(0, 3)}),
        (4, lambda: {"pattern": RANDOM.choice(PATTERNS)}),
        (4, lambda: {"uniqueItems": True}),
        (4, lambda: {"required": some(NAMES)}),
        (4, lambda: {"dependentRequired" if draft > 7 else "dependencies": {RANDOM.choice(NAMES): some(NAMES)}}),
        (4, lambda: {"additionalProperties": False})]
    makers += [(4, lambda: {"$ref": "#"})] * nested
    makers += (depth > 0) * ([(4, lambda: {"properties": {name: inner() for name in some(NAMES)}})] * 4 + [
        (4, lambda: {"patternProperties": {pattern: inner() for pattern in some(PATTERNS)}}),
        (4, lambda: {"additionalProperties": inner()}),
        (6, lambda: {"propertyNames": inner()}),
        (4, lambda: {"dependentSchemas" if draft > 7 else "dependencies": {RANDOM.choice(NAMES): same()}}),
        (4, lambda: {"items": inner()}),
        (4, lambda: dict(zip(("prefixItems", "items") if draft == 2020 else ("items", "additionalItems"),
                             ([inner(), inner()], RANDOM.choice([False, {}, inner()])), strict=True))),
        (6, lambda: {"contains": inner()} | RANDOM.choice([{}, {f"{bound[:3]}Contains": RANDOM.randint(0, 2)}])),
        (2020, lambda: {RANDOM.choice(["unevaluatedItems", "unevaluatedProperties"]): RANDOM.choice([False, inner()])}),
        (4, lambda: {"not": same()}),
        (7, lambda: {"if": same()} | {name: same() for name in some(["then", "else"])}),
        *[(4, lambda: {RANDOM.choice(["allOf", "anyOf", "oneOf"]): [same() for _ in range(RANDOM.randint(1, 3))]})] * 4])
    return RANDOM.choice([make for since, make in makers if draft >= since])()


class Subschema(dict):
    """Remembers where it stands, so that it can be changed in place."""

    nested = False


def schema(draft, depth, nested):
    made = Subschema()
    made.nested = nested
    for _ in range(RANDOM.choice([1, 1, 2, 2, 3])):
        made.update(keyword(draft, depth, nested))
    return made


def subschemas(node):
    if isinstance(node, Subschema):
        yield node
    for child in node.values() if isinstance(node, dict) else node if isinstance(node, list) else ():
        yield from subschemas(child)


def changed(original, draft):
    root = copy.deepcopy(original)
    for _ in range(RANDOM.choice([1, 1, 2])):
        node = RANDOM.choice(list(subschemas(root)))
        name = RANDOM.choice([*node, None])
        how = RANDOM.random()
        if name in ("allOf", "anyOf", "oneOf") and how < 0.7:
            parts = node.pop(name) + [schema(draft, 1, node.nested)] * RANDOM.randint(0, 1)
            node[RANDOM.choice([name, "anyOf", "oneOf"])] = RANDOM.sample(parts, len(parts))
        elif name and how < 0.35 and not (draft == 4 and name in ("minimum", "maximum")):
            del node[name]
        else:
            # A new value for the same keyword, if one comes up.
            tries = (keyword(draft, 1, node.nested) for _ in range(40))
            node.update(next((each for each in tries if name is None or name in each), {}))
    return root


def validator(document):
    return validators.validator_for(document)(document)


def main():
    for _ in range(int(sys.argv[2]) // READERS):
        draft = RANDOM.choice(list(DRAFTS))
        root = schema(draft, 2, False)
        writer = {"$schema": DRAFTS[draft]} | root
        written = list(filter(validator(writer).is_valid, [*SCALARS, *(value() for _ in range(VALUES))]))
        readers = []
        for _ in range(READERS):
            reader = {"$schema": DRAFTS[draft]} | changed(root, draft)
            accepts = validator(reader).is_valid
            readers.append({"schema": reader, "refuses": next(([each] for each in written if not accepts(each)), [])})
        print(json.dumps({"writer": writer, "readers": readers}))


def print_verdicts():
    for _ in range(int(sys.argv[2])):
        draft = RANDOM.choice(list(DRAFTS))
        document = {"$schema": DRAFTS[draft]} | schema(draft, 2, False)
        values, accepts = [*SCALARS, *(value() for _ in range(60))], validator(document).is_valid
        print(json.dumps({"schema": document, "values": values, "invalid": [at for at, each in enumerate(values) if not accepts(each)]}))


(print_verdicts if sys.argv[3:] == ["verdicts"] else main)()
