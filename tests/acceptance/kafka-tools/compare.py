"""Asks librdkafka's mock cluster and a node the same questions, byte for byte, and compares what they answer."""
import socket
import struct
import sys

TOPIC, PARTITION = sys.argv[3], 1
CRC = [0] * 256
for i in range(256):
    c = i
    for _ in range(8):
        c = (c >> 1) ^ (0x82F63B78 if c & 1 else 0)
    CRC[i] = c


def crc32c(data):
    c = 0xFFFFFFFF
    for byte in data:
        c = CRC[(c ^ byte) & 255] ^ (c >> 8)
    return c ^ 0xFFFFFFFF


def text(value):
    return struct.pack(">h", -1) if value is None else struct.pack(">h", len(value)) + value.encode()


def array(*items):
    return struct.pack(">i", len(items)) + b"".join(items)


def batch(values, damaged=False):
    """A batch without keys, as a client makes it."""
    records = b""
    for at, value in enumerate(values):
        body = bytes([0, 0, at * 2, 1, len(value) * 2]) + value + b"\0"
        records += bytes([len(body) * 2]) + body
    covered = struct.pack(">hiqqqhii", 0, len(values) - 1, 1_700_000_000_000, 1_700_000_000_000, -1, -1, -1, len(values)) + records
    rest = struct.pack(">ibI", -1, 2, crc32c(covered) ^ damaged) + covered
    return struct.pack(">qi", 0, len(rest)) + rest


class Node:
    def __init__(self, address):
        self.address = address
        host, port = address.rsplit(":", 1)
        self.connection = socket.create_connection((host, int(port)), 20)

    def ask(self, key, version, body):
        frame = struct.pack(">hhi", key, version, 7) + text("compare") + body
        self.connection.sendall(struct.pack(">i", len(frame)) + frame)
        answer = self.read(struct.unpack(">i", self.read(4))[0])
        assert answer[:4] == struct.pack(">i", 7), "the answer is to another request"
        return answer[4:]

    def read(self, length):
        data = b""
        while len(data) < length:
            more = self.connection.recv(length - len(data))
            assert more, f"{self.address} hung up"
            data += more
        return data


class Fields:
    def __init__(self, data):
        self.data, self.at = data, 0

    def take(self, form):
        value = struct.unpack_from(">" + form, self.data, self.at)[0]
        self.at += struct.calcsize(">" + form)
        return value

    def text(self):
        length = self.take("h")
        self.at += max(length, 0)
        return None if length < 0 else self.data[self.at - length:self.at].decode()

    def list(self, read):
        return [read() for _ in range(self.take("i"))]


def metadata(node, topic):
    fields = Fields(node.ask(3, 1, array(text(topic))))
    brokers = dict(fields.list(lambda: (fields.take("i"), (fields.text(), fields.take("i"), fields.text())[:2])))
    fields.take("i")
    [(error, name, internal, partitions)] = fields.list(lambda: (fields.take("h"), fields.text(), fields.take("b"), fields.list(lambda: (fields.take("h"), fields.take("i"), fields.take("i"), len(fields.list(lambda: fields.take("i"))) > 0, len(fields.list(lambda: fields.take("i"))) > 0))))
    assert fields.at == len(fields.data), "bytes follow the last field of the metadata"
    leader = {partition: brokers[led] for _, partition, led, _, _ in partitions}
    return leader, (error, name, internal, sorted((failed, partition, has, syncs) for failed, partition, _, has, syncs in partitions))


def produce(version, records, acks=-1, partition=PARTITION, topic=TOPIC):
    return 0, version, text(None) + struct.pack(">hi", acks, 10_000) + array(text(topic) + array(struct.pack(">ii", partition, len(records)) + records))


def offsets(version, when, partition=PARTITION, topic=TOPIC):
    return 2, version, struct.pack(">i", -1) + (b"\0" if version >= 2 else b"") + array(text(topic) + array(struct.pack(">iq", partition, when)))


def fetch(version, start, partition=PARTITION, topic=TOPIC):
    return 1, version, struct.pack(">iiiib", -1, 100, 1, 1, 0) + array(text(topic) + array(struct.pack(">iq", partition, start) + (struct.pack(">q", -1) if version >= 5 else b"") + struct.pack(">i", 1)))


def commit(version, offset):
    return 8, version, text("compare") + struct.pack(">i", -1) + text("") + (text(None) if version >= 7 else b"") + (struct.pack(">q", -1) if version <= 4 else b"") + array(text(TOPIC) + array(struct.pack(">iq", PARTITION, offset) + (struct.pack(">i", -1) if version >= 6 else b"") + text("")))


def committed(version, partition=PARTITION):
    return 9, version, text("compare") + array(text(TOPIC) + array(struct.pack(">i", partition)))


def without_epoch(answer):
    """The leader's epoch stands in each batch, and is as high as there were leaders."""
    for start in range(len(answer) - 61):
        if answer[start + 16] == 2 and struct.unpack_from(">I", answer, start + 17)[0] == crc32c(answer[start + 21:start + 12 + max(9, struct.unpack_from(">i", answer, start + 8)[0])]):
            answer = answer[:start + 12] + b"\0\0\0\0" + answer[start + 16:]
    return answer


theirs, ours = Node(sys.argv[1]), Node(sys.argv[2])
led = []
for node in (theirs, ours):
    leader, said = metadata(node, TOPIC)
    led.append(said)
    node.connection.close()
    node.__init__("%s:%d" % leader[PARTITION])
assert led[0] == led[1], f"the topic is {led[0]} there and {led[1]} here"
three = batch([b"one", b"two", b"three"])
questions = {
    "publish 3": produce(3, three),
    "publish 6": produce(6, three),  # of 5 it leaves out a field
    "publish 7, acks of the leader": produce(7, three, acks=1),
    "publish to a partition that is not there": produce(7, three, partition=99),
    **{f"begin, version {version}": offsets(version, -2) for version in (1, 2)},
    **{f"end, version {version}": offsets(version, -1) for version in (1, 2)},
    "end of a partition that is not there": offsets(2, -1, partition=99),
    **{f"read, version {version}": fetch(version, 0) for version in (4, 5)},
    "read from the middle": fetch(4, 3),
    "read at the end": fetch(4, 9),
    "read behind the end": fetch(4, 100),
    "read a partition that is not there": fetch(4, 0, partition=99),
    **{f"commit, version {version}": commit(version, version) for version in (2, 3, 5, 6, 7)},
    **{f"committed, version {version}": committed(version) for version in (1, 2, 3)},
}
different = 0
for name, question in questions.items():
    there, here = (without_epoch(node.ask(*question)) for node in (theirs, ours))
    if question[0] == 0:
        there = there.replace(struct.pack(">q", 1234), struct.pack(">q", -1))  # it says a time although messages keep that of their producer
    if there != here:
        different += 1
        print(f"{name}:\n  mock cluster {there.hex(' ', 4)}\n  node         {here.hex(' ', 4)}")
print(f"{len(questions) - different} of {len(questions)} answers are the same as those of librdkafka's mock cluster")
sys.exit(different > 0)
