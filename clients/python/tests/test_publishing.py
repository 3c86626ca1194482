from dataclasses import dataclass
from datetime import datetime, timedelta, timezone

import pytest
from goqueue import GoQueueError, OutgoingMessage
from support import texts, until


@dataclass
class Order:
    id: int


@pytest.mark.parametrize(
    ("value", "stored"),
    [
        ("grüß", "grüß".encode()),
        (b"\xff\0", b"\xff\0"),
        ("", b""),
        (b"", b""),
        (None, None),
        ([Order(2**63 + 1)], b'[{"id":9223372036854775809}]'),
    ],
)
def test_values_round_trip(client, topic, value, stored):
    client.publish(topic, value, key=b"\xfe", headers={"text": "é", "binary": b"\xff", "null": None}, priority="high")
    [message] = client.read(topic, 0)
    assert (message.value, message.key, message.priority, message.header("text")) == (stored, b"\xfe", "high", "é")
    assert {("binary", b"\xff"), ("null", None)} <= set(message.headers)


def test_message_id_deduplicates(client, topic):
    assert [client.publish(topic, text, message_id="id").duplicate for text in "ab"] == [False, True]
    assert texts(client, topic) == ["a"]


def test_reads_several_pages_from_an_offset_or_a_time(client, topic):
    results = client.publish_batch(topic, (OutgoingMessage(number) for number in range(2500)))
    assert texts(client, topic, start=results[7].offset) == [str(number) for number in range(7, 2500)]
    assert texts(client, topic, start=datetime.now(timezone.utc) + timedelta(hours=1)) == []


def test_delayed_messages_are_delivered_unless_cancelled(client, topic):
    client.publish(topic, "cancelled", delay=timedelta(hours=1), schedule_key="order:7 ?#%")
    client.publish(topic, "due", delay=0.1)
    client.cancel_delayed(topic, "order:7 ?#%")
    assert next(client.read(topic, 0, follow=True)).text == "due"


@pytest.mark.parametrize("options", [{"delay": -1}, {"delay": "5m"}, {"deliver_at": datetime(2040, 1, 1)}])
def test_invalid_time_names_the_argument(client, options):
    with pytest.raises(ValueError, match=next(iter(options))):
        client.publish("unused", "a", **options)


def test_topics(client, topic):
    assert client.create_topic(topic, exist_ok=True).settings["maxAttempts"] == 2
    with pytest.raises(GoQueueError, match="TOPIC_ALREADY_EXISTS"):
        client.create_topic(topic)
    client.delete_topic(topic)
    with pytest.raises(GoQueueError, match="UNKNOWN_TOPIC"):
        client.publish(topic, "a")


def test_schedule_is_replaced(client, topic):
    assert client.upsert_schedule(topic, "tick", "old", cron="0 9 29 2 *", time_zone="Europe/Berlin").time_zone == "Europe/Berlin"
    client.upsert_schedule(topic, "tick", "new", every=1)
    assert [(one.cron, one.every) for one in client.list_schedules(topic)] == [(None, timedelta(seconds=1))]
    assert until(lambda: texts(client, topic))[0] == "new"
    client.delete_schedule(topic, "tick")
    assert client.list_schedules(topic) == []


def test_only_committed_transactions_are_visible(client, topic):
    with pytest.raises(KeyError), client.transaction(topic) as transaction:
        transaction.publish(topic, "aborted")
        raise KeyError
    with pytest.raises(GoQueueError, match="UNKNOWN_TOPIC"), client.transaction(topic) as transaction:
        transaction.publish(topic, "half of the work")
        with pytest.raises(GoQueueError):
            transaction.publish("missing", "other half")
    with client.transaction(topic) as transaction:
        transaction.publish(topic, "committed")
        assert texts(client, topic) == []
    assert until(lambda: texts(client, topic)) == ["committed"]
