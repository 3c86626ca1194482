import json
from dataclasses import dataclass, field
from datetime import date, datetime, timezone
from decimal import Decimal
from enum import Enum
from uuid import UUID

import pytest
from goqueue import InvalidPayload, message_type


class State(Enum):
    OPEN = 1


@dataclass
class Line:
    unit_price: Decimal


@message_type("order.placed")
@dataclass
class Order:
    order_id: int
    placed_at: datetime
    note: str | None
    lines: list[Line] = field(default_factory=list)
    extras: dict[str, tuple[UUID, date, State, bytes]] = field(default_factory=dict)


PLACED_AT = datetime(2030, 1, 2, 3, 4, 5, 123456, timezone.utc)


def stored(client, topic, value):
    client.publish(topic, value)
    return next(client.read(topic, 0))


def test_a_typed_message_has_camel_case_names_and_round_trips(client, topic):
    lines = [Line(Decimal("19.99")), Line(Decimal("0.12345678901234567891"))]
    order = Order(7, PLACED_AT, None, lines, {"gift_wrap": (UUID(int=1), date(2030, 1, 2), State.OPEN, b"\xff")})
    message = stored(client, topic, order)
    assert (message.header("message-type"), message.decode(Order)) == ("order.placed", order)
    assert (message.json()["orderId"], message.json()["lines"][0]) == (7, {"unitPrice": 19.99})
    assert list(message.json()["extras"]) == ["gift_wrap"]


def test_an_undecorated_dataclass_is_published_unchanged(client, topic):
    message = stored(client, topic, Line(Decimal(2)))
    assert (message.json(), message.header("message-type")) == ({"unit_price": 2}, None)


def test_a_dotnet_time_is_decoded(client, topic):
    message = stored(client, topic, '\ufeff{"OrderId":7,"placedAt":"2030-01-02T03:04:05.1234567Z"}')
    assert message.decode(Order) == Order(7, PLACED_AT, None)


@pytest.mark.parametrize(
    ("change", "problem"),
    [({"orderId": "7"}, "order_id is not a valid int"), ({"placedAt": "soon"}, "placed_at"), ({"lines": [{}]}, "unit_price is missing")],
)
def test_a_wrong_field_is_named(client, topic, change, problem):
    message = stored(client, topic, json.dumps({"orderId": 7, "placedAt": PLACED_AT.isoformat()} | change))
    with pytest.raises(InvalidPayload, match=problem):
        message.decode(Order)


def test_a_time_without_a_zone_is_rejected(client):
    with pytest.raises(ValueError, match="time zone"):
        client.publish("unused", Order(7, datetime(2030, 1, 2), None))
