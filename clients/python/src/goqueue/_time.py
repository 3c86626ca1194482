"""Conversions between Python's time types and the broker's milliseconds."""

import math
from datetime import datetime, timedelta, timezone

Duration = float | timedelta
"""A timedelta, or a number of seconds."""

_EPOCH = datetime(1970, 1, 1, tzinfo=timezone.utc)


def seconds(name: str, duration: Duration) -> float:
    value = duration.total_seconds() if isinstance(duration, timedelta) else duration
    if not isinstance(value, (int, float)) or not 0 <= value < math.inf:
        raise ValueError(f"{name} is {duration!r}; it must be a timedelta or a number of seconds, and not negative")
    return value


def millis(name: str, duration: Duration | None) -> int | None:
    return None if duration is None else round(seconds(name, duration) * 1000)


def unix_millis(name: str, time: datetime | None) -> int | None:
    if time is None:
        return None
    if time.utcoffset() is None:
        raise ValueError(f"{name} has no time zone; use an aware datetime such as datetime.now(timezone.utc)")
    return (time - _EPOCH) // timedelta(milliseconds=1)


def to_datetime(unix_ms: int) -> datetime:
    """Clamps to the range of datetime, because a producer can store any 64-bit timestamp."""
    try:
        return _EPOCH + timedelta(milliseconds=unix_ms)
    except OverflowError:
        return (datetime.max if unix_ms > 0 else datetime.min).replace(tzinfo=timezone.utc)
