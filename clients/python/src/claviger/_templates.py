"""The name of a lock with fields such as `account/{account_id}`, which the arguments of each call fill."""

from __future__ import annotations

import functools
import inspect
import re
import string
from collections.abc import Callable, Mapping

from . import _arguments, _mistakes


def _check_literal(name: str, function: Callable[..., object]) -> None:
    """Refuses a name that was meant as a template, because one of its fields is a parameter of the function."""
    fields = re.findall(r"\{(\w+)[.\[!:}]", name)
    if fields and not _signature(function).parameters.keys().isdisjoint(fields):
        raise ValueError(
            f"the name {name!r} has a parameter in braces, but all calls would share one lock. Pass template=True to fill"
            " it from the arguments, or template=False to keep the braces"
        )


def of(name: str, is_template: bool | None, function: Callable[..., object]) -> NameTemplate | None:
    """Returns the template of a decorator's lock, if it has one."""
    if is_template is None:
        _check_literal(name, function)
    return NameTemplate(name, function) if is_template else None


class NameTemplate:
    """Has the syntax of `str.format`, with the parameters of a function as its fields."""

    def __init__(self, text: str, function: Callable[..., object]) -> None:
        self._text = text
        self._signature = _signature(function)
        parameters = self._signature.parameters
        self._rest = next((each.name for each in parameters.values() if each.kind is each.VAR_KEYWORD), None)
        try:
            fields = [field for _, field, _, _ in string.Formatter().parse(text) if field is not None]
        except ValueError as failure:
            raise ValueError(f"the template {text!r} is invalid: {failure}. Write a brace as {{{{ or }}}}") from None
        if not fields:
            raise ValueError(f"the template {text!r} has no field. Name a parameter in braces, or remove template=True")
        for field in fields:
            root = re.split(r"[.\[]", field)[0]
            if root not in parameters and not (self._rest and root.isidentifier()):
                raise ValueError(
                    f"the field {{{field}}} of the template {text!r} is no parameter of the function."
                    f" It has: {', '.join(parameters) or 'none'}"
                )

    def fill(self, arguments: tuple[object, ...], keywords: Mapping[str, object]) -> str:
        bound = self._signature.bind(*arguments, **keywords)
        bound.apply_defaults()
        try:
            name = self._text.format_map({**bound.arguments.get(self._rest or "", {}), **bound.arguments})
        except (LookupError, AttributeError) as failure:
            raise ValueError(f"the arguments of the call do not fill the template {self._text!r}: {failure!r}") from None
        if _mistakes.ADDRESS.search(name):
            raise ValueError(
                f"the name {name!r} has the address of an object, so each process would take another lock."
                " Name an attribute in the template, such as {account.id}"
            )
        return _arguments.text("name", name, _arguments.MAX_NAME_LENGTH)


def _signature(function: Callable[..., object]) -> inspect.Signature:
    """Django's `method_decorator` passes a partial that has its `self`, but claims the signature of the plain method."""
    inner = inspect.unwrap(function, stop=_has_own_signature)
    if isinstance(inner, functools.partial) and not hasattr(inner, "__signature__"):
        function = functools.partial(inner.func, *inner.args, **inner.keywords)
    return inspect.signature(function)


def _has_own_signature(function: object) -> bool:
    return isinstance(function, functools.partial) or inspect.ismethod(function) or hasattr(function, "__signature__")
