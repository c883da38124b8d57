"""A member of a consumer group, step by step as section 10 of schema/PROTOCOL.md has it."""

import secrets
import time

from independent_client import Record, SedgeError

SAFE_PART = 0.9          # of a session: stop a little early, since clocks differ
LONGEST_PAUSE_S = 1      # between heartbeats that do not wait for news
PAUSE_AFTER_ERROR_S = 0.05
UNKNOWN = frozenset({"unknown_topic", "unknown_partition"})  # it is so new that not every node knows it, or deleted: the group will tell


class GroupMember:
    """Reads its share of `topics`. All of it happens in calls of `poll`, so these must not be further apart than a session is long.

    By calling `poll` again you say that you have dealt with the records of the call before: from then on they may be committed.
    """

    def __init__(self, client, group, topics, session_ms=10000, long_poll=True):
        self._client, self._group, self._topics = client, group, topics
        self._session_ms, self._session_s, self._long_poll = session_ms, session_ms / 1000, long_poll
        self._begin_anew()

    def poll(self, max_wait_ms=50):
        """[(topic, partition, record)]: what came in the partitions that are this member's at the moment."""
        self._tend_membership()
        if not self.positions or not self.holds():
            self._client.has_answer(self._heartbeat, max_wait_ms)  # there is nothing to read
            return []
        answers = self._fetch(max_wait_ms)
        if not self.holds():
            return []  # another member may have them already
        return [(*where, record) for where, answer in answers for record in self._accept(where, answer)]

    def holds(self):
        """Is all in `positions` this member's own for certain? No longer if the group has not been heard from for a session."""
        return time.monotonic() < self._holds_until

    def commit(self):
        """The records that `poll` has returned are dealt with. `unknown_member`: too late, somebody will read them again."""
        self._commit(self.positions)

    def leave(self):
        """Commits, and lets go of all partitions at once. After this the member is of no more use."""
        self._client.forget(self._heartbeat)
        self.commit()
        self._client.ask("group_heartbeat", group=self._group, member=self.name, leave=True)
        self.positions = {}

    def _begin_anew(self):
        """Under another name: the group may still hold something against the old one."""
        self.name = secrets.token_hex(8)
        self.positions = {}  # (topic, partition) -> the next offset to read; change it after an error that leaves the choice to you
        self._topic_ids = {}
        self._epoch = 0
        self._holds_until = 0
        self._heartbeat, self._sent_at, self._next_at = None, 0, 0  # correlation id of the one under way; when it was sent; when the next is due

    # --- heartbeats ---

    def _tend_membership(self):
        """Acts on the answer to the heartbeat under way, if it has come, and sends the next one if it is time."""
        if self._heartbeat and self._client.has_answer(self._heartbeat):
            self._hear()
        elif self._heartbeat and time.monotonic() > self._sent_at + self._session_s / 2:
            self._client.forget(self._heartbeat)  # lost on the way; there is time for another one
            self._heartbeat = None
        if not self._heartbeat and time.monotonic() >= self._next_at:
            self._send_heartbeat()

    def _send_heartbeat(self):
        self._sent_at = time.monotonic()
        self._heartbeat = self._client.send(
            "group_heartbeat", group=self._group, member=self.name, epoch=self._epoch, topics=None if self._epoch else self._topics,
            session_ms=self._session_ms, max_wait_ms=self._session_ms // 4 if self._long_poll else 0)

    def _hear(self):
        heartbeat, self._heartbeat = self._heartbeat, None
        try:
            answer, _ = self._client.receive(heartbeat)
            self._holds_until = self._sent_at + self._session_s * SAFE_PART
            is_new = answer["epoch"] != self._epoch
            if is_new:
                self._act_on(answer)
            self._next_at = 0 if is_new or self._long_poll else self._sent_at + min(LONGEST_PAUSE_S, self._session_s / 4)
        except SedgeError as error:
            if error.name == "unknown_member":
                self._begin_anew()
            elif error.again or error.name in UNKNOWN:  # the epoch is the old one still, so that all of this is done again
                self._next_at = time.monotonic() + PAUSE_AFTER_ERROR_S
            else:
                raise

    def _act_on(self, answer):
        """The next heartbeat has the answer's epoch, and with that lets go of what was taken: commit it before."""
        given = {(topic, partition): offset for topic, partition, offset, *_ in answer["partitions"]}
        self._commit({where: offset for where, offset in self.positions.items() if where not in given}, UNKNOWN | {"not_assigned"})
        self.positions = {where: self.positions[where] if where in self.positions else self._beginning(where, offset)
                          for where, offset in given.items()}
        self._topic_ids = {where: id for where, id in self._topic_ids.items() if where in given}
        self._epoch = answer["epoch"]

    def _beginning(self, where, committed):
        return self._client.list_offsets(*where, "start") if committed is None else committed

    def _commit(self, positions, harmless=UNKNOWN):
        """Topic by topic: one that is deleted shall not keep the others' offsets from being committed."""
        for topic in {topic for topic, _ in positions}:
            offsets = [[*where, offset] for where, offset in positions.items() if where[0] == topic]
            try:
                self._client.ask("commit_offsets", group=self._group, member=self.name, epoch=self._epoch, offsets=offsets)
            except SedgeError as error:
                if error.name not in harmless:
                    raise

    # --- records ---

    def _fetch(self, max_wait_ms):
        """[((topic, partition), answer)], all asked for at once. No position changes, so that an error loses nothing."""
        asked = {where: self._client.send("fetch", topic=where[0], partition=where[1], offset=offset, max_wait_ms=max_wait_ms, plain=True)
                 for where, offset in self.positions.items()}
        answers = []
        try:
            for where, id in asked.items():
                try:
                    answers.append((where, self._client.receive(id, max(0, self._holds_until - time.monotonic()))[0]))
                except SedgeError as error:
                    if not error.again and error.name not in UNKNOWN:
                        raise
        finally:
            for id in asked.values():
                self._client.forget(id)
        return answers

    def _accept(self, where, answer):
        """The records of an answer, which count as read from now on."""
        if self._topic_ids.setdefault(where, answer["topic_id"]) != answer["topic_id"]:  # deleted and made anew: the group has not given us this one
            del self.positions[where]
            return []
        records = [Record(value, key, list(headers.items()), at, offset) for offset, at, key, value, headers in answer["records"]]
        if records:
            self.positions[where] = records[-1].offset + 1
        return records
