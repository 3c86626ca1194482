"""Groups in which a member assigns, with kafka-python: workers with a protocol of their own, as Kafka Connect has, and consumers with an assignor of their own, as Kafka Streams has."""
import json
import sys
import threading
import time

from kafka import KafkaClient, KafkaConsumer, KafkaProducer
from kafka.coordinator.assignors.abstract import AbstractPartitionAssignor
from kafka.coordinator.base import BaseCoordinator
from kafka.coordinator.protocol import ConsumerProtocolMemberAssignment, ConsumerProtocolMemberMetadata
from kafka.metrics import Metrics

servers = sys.argv[1].split(",")
TASKS = ["task-%d" % i for i in range(6)]


def until(what, is_there):
    deadline = time.monotonic() + 60
    while not is_there():
        assert time.monotonic() < deadline, what
        time.sleep(0.05)


class Running(threading.Thread):
    """Polls until it is told to leave."""

    def __init__(self, member):
        super().__init__(daemon=True)
        self.member, self.is_leaving = member, False
        self.start()

    def run(self):
        while not self.is_leaving:
            self.member.work()
        self.member.close()

    def leave(self):
        self.is_leaving = True
        self.join(60)


class Worker(BaseCoordinator):
    def __init__(self, name, server):
        self.name, self.tasks, self.generation_seen = name, [], 0
        super().__init__(KafkaClient(bootstrap_servers=[server]), Metrics(), group_id="py-workers", heartbeat_interval_ms=200)

    def protocol_type(self):
        return "connect"

    def group_protocols(self):
        return [("only-" + self.name, b""), ("tasks", self.name.encode())]

    def _on_join_prepare(self, generation, member_id):
        self.tasks = []

    def _perform_assignment(self, leader_id, protocol, members):
        return {member: json.dumps([data.decode(), TASKS[i::len(members)]]).encode() for i, (member, data) in enumerate(members)}

    def _on_join_complete(self, generation, member_id, protocol, share):
        name, tasks = json.loads(share)
        assert (protocol, name) in [("tasks", self.name), ("only-" + self.name, "")] and generation > self.generation_seen, (protocol, name, generation)
        self.tasks, self.generation_seen = tasks, generation

    def work(self):
        self.ensure_coordinator_ready()
        if self.need_rejoin():
            self.ensure_active_group()
        self.poll_heartbeat()
        self._client.poll(timeout_ms=50)


def share_all(running):
    return sorted(task for one in running for task in one.member.tasks) == TASKS and all(len(one.member.tasks) == len(TASKS) // len(running) for one in running)


workers = [Running(Worker("w%d" % i, server)) for i, server in enumerate(servers)]
until("three workers share the tasks", lambda: share_all(workers))
workers.pop(0).leave()
until("two workers share the tasks", lambda: share_all(workers))
for one in workers:
    one.leave()


class Reader:
    """Wants certain partitions, and says so in its subscription: no assignor of the broker would come to that."""

    def __init__(self, wanted):
        class ByWish(AbstractPartitionAssignor):
            name = "by-wish"

            @classmethod
            def metadata(cls, topics):
                return ConsumerProtocolMemberMetadata(0, list(topics), bytes(wanted))

            @classmethod
            def assign(cls, cluster, members):
                return {member: ConsumerProtocolMemberAssignment(0, [("py", list(said.user_data))], said.user_data) for member, said in members.items()}

            @classmethod
            def on_assignment(cls, assignment):
                assert list(assignment.user_data) == wanted

        self.seen = []
        self.consumer = KafkaConsumer("py", bootstrap_servers=servers, group_id="py-wishes", auto_offset_reset="earliest", heartbeat_interval_ms=200, partition_assignment_strategy=[ByWish])

    def work(self):
        for messages in self.consumer.poll(timeout_ms=50).values():
            self.seen += [(message.partition, message.value) for message in messages]

    def close(self):
        self.consumer.commit()
        self.consumer.close()


readers = [Running(Reader([1])), Running(Reader([0, 2]))]
until("both read", lambda: len({value for one in readers for _, value in one.member.seen}) == 1001)
assert [{partition for partition, _ in one.member.seen} for one in readers] == [{1}, {0, 2}]
for one in readers:
    one.leave()

KafkaProducer(bootstrap_servers=servers).send("py", b"after").get(timeout=20)
plain = KafkaConsumer("py", bootstrap_servers=servers, group_id="py-wishes", auto_offset_reset="earliest", consumer_timeout_ms=60000)
assert next(plain).value == b"after", "a plain consumer goes on where they have committed"
plain.close()
print("python: members assign")
