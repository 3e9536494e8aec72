"""The command line → a command and its values, by the table in commands.py.

    command, values = parse(["run", "some", "--seed", "7"])     # values.seed == 7, values.SCENARIO == "some"

UsageError carries the sentence to print and the command whose help has more. Options may stand anywhere; `--x=1` is
`--x 1`; after `--` all are operands.
"""
import difflib
import getopt
import pathlib
import types

import commands
from plan import duration


class UsageError(Exception):
    def __init__(self, what, command=""):
        super().__init__(what)
        self.command = command


def nearest(word, words):
    """", did you mean x?", or nothing."""
    found = difflib.get_close_matches(word, words, 1)
    return f", did you mean {found[0]}?" if found else ""


def _value(parameter, text):
    """ValueError says what is wrong."""
    if parameter.choices and text not in parameter.choices:
        raise ValueError(f"{text!r} is not one of {', '.join(parameter.choices)}")
    if parameter.kind in ("int", "count"):
        if not text.isdigit() or len(text) > 18 or parameter.kind == "count" and int(text) < 1:
            raise ValueError(f"{text!r} is not a {'positive ' if parameter.kind == 'count' else ''}number")
        return int(text)
    if parameter.kind == "duration":
        value = duration(text)
        if value <= 0:
            raise ValueError("the duration must be greater than 0")
        return value
    if parameter.kind == "dir":
        return pathlib.Path(text)
    return text


def _attribute(parameter):
    return parameter.name.lstrip("-").replace("-", "_")


def parse(words):
    """(Command, namespace). help is in values.help; "" as command: the overview."""
    if not words or words[0] in ("--help", "-h", "help"):
        topic = words[1] if words[:1] == ["help"] and len(words) > 1 else ""
        return _find(topic) if topic else None, types.SimpleNamespace(help=bool(words), output="table", quiet=False)
    command = _find(words[0])
    return command, _Values(command).read(words[1:])


def _find(name):
    if (command := commands.find(name)) is None:
        raise UsageError(f"unknown command {name}{nearest(name, [c.name for c in commands.COMMANDS])}")
    return command


class _Values:
    def __init__(self, command):
        self.command, self.given = command, set()
        self.options = {p.name: p for p in [*command.options, *commands.GLOBAL]}
        self.values = types.SimpleNamespace()
        for p in [*command.operands, *self.options.values()]:
            initial = [] if p.many else False if p.kind == "flag" else p.default
            setattr(self.values, _attribute(p), _value(p, initial) if isinstance(initial, str) else initial)
        self.values.build = None  # its default is for people

    def fail(self, what):
        raise UsageError(f"{self.command.name}: {what}", self.command.name)

    def take(self, parameter, text):
        try:
            value = parameter.kind == "flag" or _value(parameter, text)
        except ValueError as e:
            self.fail(f"{parameter.name}: {e}")
        if parameter.many:
            getattr(self.values, _attribute(parameter)).append(value)
            return
        if parameter.name in self.given and parameter.kind != "flag":
            self.fail(f"{parameter.name} is given twice")
        self.given.add(parameter.name)
        setattr(self.values, _attribute(parameter), value)

    def read(self, words):
        try:
            given, operands = getopt.gnu_getopt(words, "h", [
                p.name[2:] + ("" if p.kind == "flag" else "=") for p in self.options.values()])
        except getopt.GetoptError as e:
            name = "--" + e.opt
            if name not in self.options:
                self.fail(f"unknown option {name}{nearest(name, list(self.options))}")
            argument = self.options[name].argument
            self.fail(f"{name} needs {argument}" if argument else f"{name} takes no value")
        for name, text in given:
            self.take(self.options["--help" if name == "-h" else name], text)
        if not self.values.help:
            self.place(operands)
        return self.values

    def place(self, operands):
        for p in self.command.operands:
            if not operands and not p.many:
                self.fail(f"{p.name} is missing; usage: holdfast-chaos {self.command.usage()}")
            count = len(operands) if p.many else 1
            for text in operands[:count]:
                self.take(p, text)
            operands = operands[count:]
        if operands:
            self.fail(f"unexpected argument {operands[0]!r}; usage: holdfast-chaos {self.command.usage()}")
