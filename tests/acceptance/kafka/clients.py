"""Two older clients of Python: kafka-python 2.0, a codec of its own, and confluent-kafka 1.7 on an old librdkafka."""
import sys
import time

from confluent_kafka import Consumer, KafkaError, Producer
from confluent_kafka import TopicPartition as Partition
from kafka import KafkaConsumer, KafkaProducer, TopicPartition

servers = sys.argv[1].split(",")

producer = KafkaProducer(bootstrap_servers=servers, acks="all", compression_type="gzip")
for sent in [producer.send("py", key=b"k%d" % (i % 13), value=b"%d" % i) for i in range(500)]:
    sent.get(timeout=20)
old = Producer({"bootstrap.servers": sys.argv[1], "compression.type": "gzip"})
for i in range(500, 1000):
    old.produce("py", value=b"%d" % i)
assert old.flush(20) == 0


def read(count):
    """As a member of a group that commits: the broker notes that in the partitions, and nobody must be shown it."""
    consumer = KafkaConsumer("py", bootstrap_servers=servers, group_id="py-group", auto_offset_reset="earliest", auto_commit_interval_ms=100)
    values = []
    deadline = time.monotonic() + 60
    quiet = 0  # polls without a message, in which it commits and reads past what that wrote
    while len(values) < len(count) or quiet < 5 or any(consumer.position(partition) != end for partition, end in consumer.end_offsets(list(consumer.assignment())).items()):
        assert time.monotonic() < deadline, f"it did not come to the end: {len(values)} messages"
        more = [message.value for some in consumer.poll(200).values() for message in some]
        values += more
        quiet = 0 if more else quiet + 1
    consumer.close()
    assert sorted(int(value) for value in values) == count, f"{len(values)} messages, {len(count)} expected"


read(list(range(1000)))
old.produce("py", value=b"1000")
assert old.flush(20) == 0
read([1000])

consumer = Consumer({"bootstrap.servers": sys.argv[1], "group.id": "py-old", "auto.offset.reset": "earliest"})
consumer.subscribe(["py"])
seen = set()
deadline = time.monotonic() + 20
while len(seen) < 1001 and time.monotonic() < deadline:
    message = consumer.poll(0.2)
    if message is not None:
        assert message.error() is None, message.error()
        seen.add(int(message.value()))
consumer.close()
assert len(seen) == 1001, len(seen)

# The last messages are aborted: whoever waits until it has come to the end must not wait for them.
writer = Producer({"bootstrap.servers": sys.argv[1], "transactional.id": "py-1"})
writer.init_transactions(20)
for values, is_commit in ((range(3), True), (range(3, 9), False)):
    writer.begin_transaction()
    for i in values:
        writer.produce("py-txn", value=b"%d" % i, partition=0)
    writer.flush(20)
    writer.commit_transaction(20) if is_commit else writer.abort_transaction(20)
committed = Consumer({"bootstrap.servers": sys.argv[1], "group.id": "py-committed", "isolation.level": "read_committed", "enable.partition.eof": True, "auto.offset.reset": "earliest"})
committed.assign([Partition("py-txn", 0, 0)])
seen = []
while True:
    message = committed.poll(20)
    assert message is not None, "no end of the partition"
    if message.error():
        assert message.error().code() == KafkaError._PARTITION_EOF, message.error()
        break
    seen.append(int(message.value()))
assert seen == [0, 1, 2], seen
end = committed.get_watermark_offsets(Partition("py-txn", 0), timeout=20)[1]
assert committed.position([Partition("py-txn", 0)])[0].offset == end, end
committed.close()

plain = KafkaConsumer(bootstrap_servers=servers)
start = plain.offsets_for_times({TopicPartition("py", p): 0 for p in plain.partitions_for_topic("py")})
assert any(found is not None and found.offset == 0 for found in start.values()), start
plain.close()
print("python: 1001 messages by two clients")
