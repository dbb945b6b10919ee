"""wording.py: separates the wording of a text from the values in it.

A phrase is two or three consecutive words of a string literal in the product's
source. Everything else in an output, such as a number, a name or a single word that
replaces %s, is a value. A text counts as reworded only if it contains a phrase that
just one of the two versions has; otherwise the program chose another text.
"""

import ast
import re
from typing import NamedTuple

C_TOKEN = re.compile(r"""/\*.*?\*/|'(?:\\.|[^'])'|((?:"(?:\\.|[^"\\])*"\s*)+)""", re.S)
C_NUMBER = re.compile(r"%[-+\d.*]*[hlzj]*[dufg]")
TOKEN = re.compile(r"[-+]*\w+(?:[-+.:/']\w+)*|\n")


def literals(tree):
    for path in (*tree.glob("apps/**/*.[ch]"), *tree.glob("host/**/*.[ch]"),
                 *tree.glob("sim/**/*.c"), *tree.glob("bindings/**/*.c")):
        source = re.sub(r'"\s*PRI[du]\d+', 'd"', path.read_text())
        for literal in filter(None, C_TOKEN.findall(source)):
            text = C_NUMBER.sub("0", re.sub(r'"\s+"', "", literal))
            yield re.sub(r"\\n|%[-\d.*]*s", "\n", text)
    for path in tree.glob("bindings/python/qres/*.py"):
        for node in ast.walk(ast.parse(path.read_text())):
            if isinstance(node, ast.Expr) and isinstance(node.value, ast.Constant):
                node.value.value = None  # a docstring
            elif isinstance(node, ast.Constant) and isinstance(node.value, str):
                yield node.value


def phrases(text):
    """Yields each phrase and its tokens' indexes. Numbers and plurals are unified."""
    words = ["0" if word.lstrip("-+")[0].isdigit() else word.removesuffix("s")
             for word in TOKEN.findall(text)]
    for count in 2, 3:
        for start in range(len(words) - count + 1):
            phrase = " ".join(words[start:start + count])
            if "\n" not in phrase and re.search("[a-z]{2}", phrase):
                yield phrase, range(start, start + count)


def phrases_of(texts):
    return {phrase for text in texts if " " in text for phrase, _ in phrases(text)}


class Wording(NamedTuple):
    old: set
    new: set

    def is_new(self, text):
        return bool((phrases_of([text]) & self.new) - self.old)

    def has_changed(self, expected, actual):
        removed = (phrases_of([expected]) & self.old) - self.new
        return bool(removed) or self.is_new(actual)

    def values(self, text):
        covered = {index for phrase, indexes in phrases(text) for index in indexes
                   if phrase in self.old or phrase in self.new}
        return [token for index, token in enumerate(TOKEN.findall(text))
                if index not in covered or re.search(r"\d", token)]

    def is_reworded(self, expected, actual):
        return (self.has_changed(expected, actual)
                and self.values(expected) == self.values(actual))
