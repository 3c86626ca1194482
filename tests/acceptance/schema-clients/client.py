# Confluent's Protobuf serializer and deserializer of Python as they are, through a topic that refuses what does not fit.
import base64
import json
import os
import urllib.request

from confluent_kafka.schema_registry import SchemaRegistryClient
from confluent_kafka.schema_registry.protobuf import ProtobufDeserializer, ProtobufSerializer
from confluent_kafka.serialization import MessageField, SerializationContext
from google.protobuf import descriptor_pb2, message_factory

server = f"http://{os.environ['GOQUEUE_HTTP']}"
Field = descriptor_pb2.FieldDescriptorProto
file = descriptor_pb2.FileDescriptorProto(name="shop/order.proto", package="shop", syntax="proto3")
order = file.message_type.add(name="Order")
order.field.add(name="id", number=1, type=Field.TYPE_INT64, label=Field.LABEL_OPTIONAL, json_name="id")
order.field.add(name="note", number=2, type=Field.TYPE_STRING, label=Field.LABEL_OPTIONAL, json_name="note")
Order = message_factory.GetMessages([file])["shop.Order"]


def call(path, body=None):
    request = urllib.request.Request(server + path, json.dumps(body).encode() if body else None, {"content-type": "application/json"})
    return json.load(urllib.request.urlopen(request))


context = SerializationContext("protobuf-python", MessageField.VALUE)
registry = SchemaRegistryClient({"url": f"{server}/schemas"})
written = ProtobufSerializer(Order, registry)(Order(id=2**53 + 1, note="ä"), context)
call("/v1/topics/protobuf-python/publish", {"valueBase64": base64.b64encode(written).decode()})
stored = call("/v1/topics/protobuf-python/partitions/0/messages")["messages"][-1]
read = ProtobufDeserializer(Order)(base64.b64decode(stored["valueBase64"]) if "valueBase64" in stored else stored["value"].encode(), context)
assert (read.id, read.note) == (2**53 + 1, "ä"), read
print("ok  protobuf of Confluent's serializer")
