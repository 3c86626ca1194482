"""Converts between dataclasses and the JSON that the .NET and TypeScript clients use."""

import base64
import dataclasses
import functools
import json
import re
import types
from collections.abc import Callable, Mapping
from datetime import date, datetime, time
from decimal import Decimal
from enum import Enum
from typing import Any, Literal, TypeVar, Union, cast, get_args, get_origin, get_type_hints
from uuid import UUID

from ._errors import InvalidPayload

T = TypeVar("T")

TYPE_HEADER = "message-type"

_NAME_ATTRIBUTE = "__goqueue_message_type__"


def message_type(name: str | None = None) -> Callable[[type[T]], type[T]]:
    """Marks a dataclass as a typed message. It is published with camel-case names and a `message-type` header.

    name: the value of the header. The default is the class name.
    """
    if name is not None and (not isinstance(name, str) or not name):
        raise TypeError("message_type takes a name or no argument: write @message_type() or @message_type('order.placed')")

    def mark(kind: type[T]) -> type[T]:
        setattr(kind, _NAME_ATTRIBUTE, name or kind.__name__)
        return kind

    return mark


def declared_name(kind: type) -> str | None:
    """Returns the name from `message_type`. A subclass does not inherit it."""
    return cast(str | None, vars(kind).get(_NAME_ATTRIBUTE))


def to_json(value: object) -> str:
    default = functools.partial(_plain, camel_case=declared_name(type(value)) is not None)
    return json.dumps(value, ensure_ascii=False, allow_nan=False, separators=(",", ":"), default=default)


def from_json(data: bytes | None, kind: type[T]) -> T:
    """Accepts camel-case and snake-case names. Raises InvalidPayload if a field without a default is missing or has the wrong type."""
    try:
        return cast(T, _convert(json.loads(data or b"", parse_float=Decimal), kind, "$"))
    except (ValueError, RecursionError) as error:
        raise InvalidPayload(f"the value is not valid JSON of the type {kind.__name__}: {error}") from error


def _plain(value: object, camel_case: bool) -> object:
    if dataclasses.is_dataclass(value):
        return {_camel(one.name) if camel_case else one.name: getattr(value, one.name) for one in dataclasses.fields(value)}
    if isinstance(value, datetime) and value.utcoffset() is None:
        raise ValueError("a datetime in the message has no time zone; use an aware datetime such as datetime.now(timezone.utc)")
    if isinstance(value, (date, time)):
        return value.isoformat()
    if isinstance(value, Decimal):
        # A string keeps the digits that a JSON number would lose. The .NET client reads both.
        return float(value) if not value.is_finite() or Decimal(repr(float(value))) == value else format(value, "f")
    if isinstance(value, UUID):
        return str(value)
    if isinstance(value, Enum):
        return value.value
    if isinstance(value, bytes):
        return base64.b64encode(value).decode()
    raise TypeError(f"a {type(value).__name__} cannot be serialized as JSON")


def _camel(name: str) -> str:
    return re.sub("(?<=[^_])_([^_])", lambda match: match[1].upper(), name)


def _folded(name: str) -> str:
    return name.replace("_", "").lower()


def _iso(text: str) -> str:
    """Python 3.10 parses neither Z nor the 1 to 7 fractional digits that .NET writes."""
    return re.sub(r"\.(\d+)", lambda match: "." + match[1][:6].ljust(6, "0"), re.sub("[Zz]$", "+00:00", text))


_Parser = tuple[tuple[type, ...], Callable[[Any], object]]
_SCALARS: dict[object, _Parser] = {
    str: ((str,), str),
    bool: ((bool,), bool),
    int: ((int,), int),
    float: ((int, Decimal), float),
    Decimal: ((int, Decimal, str), Decimal),
    UUID: ((str,), UUID),
    bytes: ((str,), lambda text: base64.b64decode(text, validate=True)),
    datetime: ((str,), lambda text: datetime.fromisoformat(_iso(text))),
    date: ((str,), date.fromisoformat),
    time: ((str,), lambda text: time.fromisoformat(_iso(text))),
    types.NoneType: ((types.NoneType,), lambda _: None),
}


def _convert(value: Any, kind: Any, path: str) -> object:
    origin, arguments = get_origin(kind) or kind, get_args(kind)
    if kind in (Any, object):
        return _untyped(value)
    if origin in (Union, types.UnionType):
        return _convert_union(value, arguments, path)
    if origin is Literal:
        return _parse(value, ((str, int, bool), lambda one: arguments[arguments.index(one)]), kind, path)
    if kind in _SCALARS:
        return _parse(value, _SCALARS[kind], kind, path)
    if not isinstance(origin, type):
        raise TypeError(f"{path}: the type {kind} is not supported in a message")
    if issubclass(origin, Enum):
        return _parse(value, ((str, int), origin), kind, path)
    if dataclasses.is_dataclass(origin):
        return _convert_fields(_expect(value, dict, path), origin, path)
    return _convert_collection(value, origin, arguments, path)


def _parse(value: object, parser: _Parser, kind: object, path: str) -> object:
    accepted, parse = parser
    problem = f"{path} is not a valid {getattr(kind, '__name__', kind)}"
    if type(value) not in accepted:
        raise ValueError(problem)
    try:
        return parse(value)
    except (ValueError, ArithmeticError) as error:
        raise ValueError(problem) from error


def _expect(value: object, kind: type[T], path: str) -> T:
    if not isinstance(value, kind):
        raise ValueError(f"{path} is not {'an array' if kind is list else 'an object'}")
    return value


def _convert_union(value: object, options: tuple[Any, ...], path: str) -> object:
    errors = []
    for option in options:
        try:
            return _convert(value, option, path)
        except ValueError as error:
            errors.append(error)
    raise errors[0]


def _convert_collection(value: object, origin: type, arguments: tuple[Any, ...], path: str) -> object:
    if issubclass(origin, Mapping):
        key_kind, item_kind = arguments or (str, Any)
        return {
            int(key) if key_kind is int else _convert(key, key_kind, path): _convert(item, item_kind, f"{path}.{key}")
            for key, item in _expect(value, dict, path).items()
        }
    build = next((one for one in (list, tuple, set, frozenset) if issubclass(one, origin)), None)
    if build is None:
        raise TypeError(f"{path}: the type {origin.__name__} is not supported in a message")
    items = _expect(value, list, path)
    kinds = arguments if origin is tuple and arguments and ... not in arguments else (arguments[:1] or (Any,)) * len(items)
    return build(_convert(item, kind, f"{path}[{index}]") for index, (item, kind) in enumerate(zip(items, kinds, strict=True)))


@functools.lru_cache(maxsize=1024)
def _fields(kind: Any) -> list[tuple[dataclasses.Field[Any], Any]]:
    hints = get_type_hints(kind)
    return [(one, hints[one.name]) for one in dataclasses.fields(kind) if one.init]


def _convert_fields(value: dict[str, Any], kind: Any, path: str) -> object:
    folded = {_folded(name): item for name, item in value.items()}
    arguments = {}
    for field, hint in _fields(kind):
        if _folded(field.name) in folded:
            arguments[field.name] = _convert(value.get(field.name, folded[_folded(field.name)]), hint, f"{path}.{field.name}")
        elif field.default is dataclasses.MISSING and field.default_factory is dataclasses.MISSING:
            if types.NoneType not in get_args(hint):
                raise ValueError(f"{path}.{field.name} is missing")
            arguments[field.name] = None
    return kind(**arguments)


def _untyped(value: object) -> object:
    if isinstance(value, dict):
        return {key: _untyped(item) for key, item in value.items()}
    if isinstance(value, list):
        return [_untyped(item) for item in value]
    return float(value) if isinstance(value, Decimal) else value
