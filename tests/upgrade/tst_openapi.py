# SPDX-License-Identifier: GPL-3.0-or-later
"""Compares openapi.json with that of the released commit: each old request still works, and gets the old fields."""

import copy
import json
import os
import pathlib
import unittest

DOCUMENT = "resources/api/openapi.json"
OLD = json.loads(pathlib.Path(os.environ["RELEASED_CHECKOUT"], DOCUMENT).read_text())
NEW = json.loads((pathlib.Path(__file__).resolve().parents[2] / DOCUMENT).read_text())
PROSE = {"description", "example", "summary", "tags", "x-exampleStatus"}
MAPS = {"properties", "responses", "content", "headers", "parameters"}


def resolved(document, node):
    while isinstance(node, dict) and "$ref" in node:
        reference, node = node["$ref"], document
        for name in reference.split("/")[1:]:
            node = node[name]
    return node


def by_name(document, items):
    if isinstance(items, dict):
        return items
    return {f"{item['in']} {item['name']}": item for item in (resolved(document, each) for each in items)}


def is_compatible(word, old, new, is_request):
    """Returns whether a keyword of a schema keeps old programs working. None stands for a missing keyword."""
    if word == "required":
        old, new = (set(each) if isinstance(each, list) else {True} if each else set() for each in (old, new))
        return new <= old if is_request else old <= new
    if word == "enum":  # Responses may get new codes.
        return new is None or old is not None and set(old) <= set(new)
    if word in ("minimum", "maximum", "maxLength"):
        narrow, wide = (old, new) if is_request else (new, old)
        return wide is None or narrow is not None and (narrow >= wide if word == "minimum" else narrow <= wide)
    return old == new


def breaks(new_document, old, new, place, is_request=True):
    """Yields each change from `old` to `new` that an old program would notice."""
    old, new = resolved(OLD, old), resolved(new_document, new)
    if is_request and "anyOf" in new.keys() - old.keys():  # It is enough that one form takes the old requests.
        yield from min((list(breaks(new_document, old, each, place)) for each in new["anyOf"]), key=len)
        return
    for word in sorted((old.keys() | new.keys()) - PROSE):
        before, after = old.get(word), new.get(word)
        if word in MAPS:
            before, after = by_name(OLD, before or {}), by_name(new_document, after or {})
            for name in before:
                if name not in after:
                    yield f"{place}: {name} is gone from the {word}"
                else:
                    yield from breaks(new_document, before[name], after[name], f"{place} {name}",
                                      is_request and word != "responses")
            yield from (f"{place}: needs the new parameter {name}" for name in after.keys() - before.keys()
                        if word == "parameters" and after[name].get("required"))
        elif isinstance(before, dict) and isinstance(after, dict):
            yield from breaks(new_document, before, after, f"{place} {word}", is_request)
        elif before is None and word in ("get", "put", "post", "patch", "delete"):
            continue
        elif not is_compatible(word, before, after, is_request):
            yield f"{place}: {word} was {json.dumps(before):.80}, and is {json.dumps(after):.80}"


def all_breaks(document):
    return [line for path, item in OLD["paths"].items()
            for line in breaks(document, item, document["paths"].get(path, {}), path)]


class OpenApi(unittest.TestCase):
    def test_released_requests_keep_their_meaning(self):
        self.assertEqual(all_breaks(NEW), [])

    def test_comparison_finds_each_kind_of_break(self):
        def limit_of_list(document):
            parameters = by_name(document, document["paths"]["/v1/keys"]["get"]["parameters"])
            return parameters["query limit"]

        changes = {
            "route": lambda api: api["paths"].pop("/v1/watch"),
            "method": lambda api: api["paths"]["/v1/keys"].pop("delete"),
            "parameter": lambda api: api["paths"]["/v1/keys"]["get"]["parameters"].pop(0),
            "required parameter": lambda api: limit_of_list(api).update(required=True),
            "new required parameter": lambda api: api["paths"]["/v1/keys"]["get"]["parameters"].append(
                {"name": "new", "in": "query", "required": True}),
            "limit": lambda api: limit_of_list(api)["schema"].update(maximum=1),
            "field": lambda api: api["components"]["schemas"]["Placement"]["properties"].pop("copies"),
            "type": lambda api: api["components"]["schemas"]["Placement"]["properties"]["copies"].update(type="string"),
            "optional field": lambda api: api["components"]["schemas"]["Placement"]["required"].pop(),
        }
        for name, change in changes.items():
            with self.subTest(name):
                document = copy.deepcopy(OLD)
                change(document)
                self.assertTrue(all_breaks(document))


if __name__ == "__main__":
    unittest.main(verbosity=2)
