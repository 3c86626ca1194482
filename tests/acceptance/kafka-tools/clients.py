"""kafka-python 2.0 logs in by SCRAM in its oldest form, without headers."""
import sys

from kafka import KafkaConsumer

servers, user, password = sys.argv[1:]
for mechanism in ("SCRAM-SHA-256", "SCRAM-SHA-512"):
    consumer = KafkaConsumer(bootstrap_servers=servers.split(","), security_protocol="SASL_PLAINTEXT", sasl_mechanism=mechanism, sasl_plain_username=user, sasl_plain_password=password)
    assert "tools-ScramSha256" in consumer.topics()
    consumer.close()
print("kafka-python: logged in")
