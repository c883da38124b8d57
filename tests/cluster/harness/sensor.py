"""An MQTT device that knows one address, and leaves reconnecting and resending to Paho."""

import ssl
import time

import paho.mqtt.client as paho

from .node import wait_until

PERIOD_S = 0.5


class Sensor:
    def __init__(self, host, port, ca=None, login=None, topic="plant/sensor"):
        self._topic = topic
        self._sent = []  # (packet id, value)
        self._due = 0.0
        self._confirmed = set()
        self._client = paho.Client(client_id="sensor", clean_session=False)
        self._client.on_publish = lambda _client, _data, number: self._confirmed.add(number)
        self._client.reconnect_delay_set(1, 1)
        self._client.max_inflight_messages_set(0)
        if ca:
            self._client.tls_set_context(ssl.create_default_context(cafile=ca))
        if login:
            self._client.username_pw_set(*login)
        self._client.connect_async(host, port)

    def __enter__(self):
        self._client.loop_start()
        return self

    def __exit__(self, *_):
        self._client.disconnect()
        self._client.loop_stop()

    @property
    def acknowledged(self):
        return [value for number, value in self._sent if number in self._confirmed]

    def report(self, count):
        """Publishes with QoS 1 in each period, until `count` of these messages are acknowledged."""
        wait_until(self._client.is_connected, "the sensor connects")
        first = len(self._sent)

        def is_done():
            if time.monotonic() >= self._due:
                self._due, value = time.monotonic() + PERIOD_S, f"reading {len(self._sent)}"
                self._sent.append((self._client.publish(self._topic, value, qos=1).mid, value))
            return sum(number in self._confirmed for number, _ in self._sent[first:]) >= count

        wait_until(is_done, f"{count} acknowledgements")
