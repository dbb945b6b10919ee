"""inventory_python.py: prints the inventory lines of the installed Python package."""

import dataclasses
import importlib.metadata
import inspect

import qres
import qres.codec
import qres.zarr3

PROTOCOLS = {"__len__", "__iter__", "__getitem__", "__contains__", "__enter__",
             "__arrow_c_stream__"}


def signature(name, function):
    parameters = inspect.signature(function).parameters.values()
    yield name
    for index, each in enumerate(parameters):
        is_named = each.kind in (each.KEYWORD_ONLY, each.VAR_KEYWORD)
        place = "by name" if is_named else f"at {index}"
        default = "" if each.default is each.empty else f" = {each.default!r}"
        yield f"{name} takes {each.name} {place}{default}"
    yield " ".join([name, "needs", *(each.name for each in parameters
                                     if each.default is each.empty)])


def class_members(name, kind):
    if issubclass(kind, BaseException):
        yield from (f"{name} is {base.__name__}" for base in kind.__mro__[1:-1])
    if dataclasses.is_dataclass(kind):
        yield from (f"{name} has {field.name}" for field in dataclasses.fields(kind)
                    if not field.name.startswith("_"))
    public = {member for base in kind.__mro__ if base.__module__.startswith("qres")
              for member in vars(base) if not member.startswith("_")}
    for member in public | PROTOCOLS & set(dir(kind)):
        if inspect.isfunction(getattr(kind, member)):
            yield from signature(f"{name}.{member}", getattr(kind, member))
        else:
            yield f"{name} has {member}"


def offered():
    for name in qres.__all__:
        value = getattr(qres, name)
        describe = class_members if inspect.isclass(value) else signature
        yield from describe(f"qres.{name}", value)
    for module in qres.codec, qres.zarr3:
        yield from signature(f"{module.__name__}.Qres", module.Qres)
        yield from class_members(f"{module.__name__}.Qres", module.Qres)
    for point in importlib.metadata.distribution("qres").entry_points:
        yield f"entry {point.group} {point.name}"


for line in offered():
    print("python", line)
