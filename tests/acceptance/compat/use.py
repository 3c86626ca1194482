"""Uses old topics as a user of this version would: publishes to them and shares them by a consumer group. usage: use.py URL MESSAGES-IN-ORDERS"""
import json
import sys
import urllib.request


def post(path, body):
    request = urllib.request.Request(sys.argv[1] + path, json.dumps(body).encode(), {"content-type": "application/json"})
    return json.load(urllib.request.urlopen(request, timeout=120))


post("/v1/topics/orders/batch", {"messages": [{"key": f"customer-{i}", "value": "new", "headers": {"goqueue-judge": "compat"}} for i in range(100)]})
expected = 100 + int(sys.argv[2])
done = 0
while messages := post("/v1/groups/judge/poll", {"topic": "orders", "max": 500, "waitMs": 0})["messages"]:
    post("/v1/groups/judge/ack", {"receipts": [message["receipt"] for message in messages]})
    done += len(messages)
assert done == expected, f"the group got {done} of {expected} messages"
