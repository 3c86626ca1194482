"""Ships paid orders. Usage: python3 shipping.py [REST address of the broker]"""

import logging
import sys

import goqueue


def main() -> None:
    logging.basicConfig(level=logging.WARNING)
    address = sys.argv[1] if len(sys.argv) > 1 else "http://localhost:8080"
    with goqueue.Client(address) as client:

        def ship(message: goqueue.LeasedMessage) -> None:
            payment = message.json()
            order_id = payment["orderId"]
            shipment = {"orderId": order_id, "trackingCode": f"PKG-{order_id[-8:].upper()}"}
            client.publish("shipments", shipment, key=payment["customer"], message_id=f"shipped-{order_id}")
            print(f"Shipped {order_id} to {payment['customer']}", flush=True)

        client.worker("shop-payments", group="shipping", concurrency=4).run(ship)


if __name__ == "__main__":
    main()
