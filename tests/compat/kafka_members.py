"""What format 4 stores about a member that uses Kafka's consumer protocol."""

from harness import Sedge
from kafka_member import Member, compact
from kafka_support import with_kafka

SAMPLE_NAME = "node-with-kafka-member.tar.xz"


def write(node):
    """Ends the node while a static member pauses."""
    node.stop()
    Sedge(with_kafka(node).start()).run("topic", "create", "t", "-p", 2)
    member = Member("a", compact("press"))
    member.beat(node)
    member.beat(node, reports=True)
    member.epoch = -2
    member.beat(node)
    node.kill()
