"""Compares every message that a broker reads with what is expected. usage: check.py URL EXPECTED.json"""
import base64
import hashlib
import json
import sys
import urllib.request


def get(path):
    return json.load(urllib.request.urlopen(url + path, timeout=120))


def field(message, name):
    if name + "Base64" in message:
        return base64.b64decode(message[name + "Base64"])
    return None if message.get(name) is None else message[name].encode()


def shown(message):
    key, value = field(message, "key"), field(message, "value")
    return [
        message["timestamp"],
        None if key is None else base64.b64encode(key).decode(),
        None if value is None else hashlib.sha256(value).hexdigest(),
        message["headers"],
        message["priority"],
    ]


url = sys.argv[1]
with open(sys.argv[2], encoding="utf-8") as file:
    expected = json.load(file)
seen = {}
for topic in expected["topics"]:
    for partition in range(len(topic["partitions"])):
        offset = 0
        while True:
            page = get(f"/v1/topics/{topic['name']}/partitions/{partition}/messages?limit=10000&maxBytes=16777216&offset={offset}")
            for message in page["messages"]:
                seen[topic["name"], partition, message["offset"]] = shown(message)
            if page["nextOffset"] >= page["highWatermark"] or page["nextOffset"] == offset:
                break
            offset = page["nextOffset"]

missing = wrong = 0
for message in expected["messages"]:
    got = seen.pop((message["topic"], message["partition"], message["offset"]), None)
    want = [message["timestamp"], message["keyBase64"], message["valueSha256"], message["headers"], message["priority"]]
    missing += got is None and not message.get("mayVanish")  # later releases may compact further
    wrong += got is not None and got != want
added = [place for place, message in seen.items() if "goqueue-judge" not in message[3]]
print(f"{len(expected['messages'])} expected, {missing} missing, {wrong} wrong, {len(added)} not expected")
sys.exit(bool(missing or wrong or added))
