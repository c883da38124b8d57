// The recent values behind the plots. The browser samples them while the console is open; the node stores none.

/** @typedef {{ms: number, value: ?number, isPartial?: boolean}} Sample `isPartial`: some of the summands are unknown */

export const HISTORY_MS = 5 * 60_000;

export class History {
  /** @type {Map<string, Sample[]>} */
  #series = new Map();
  /** @type {Map<string, {ms: number, ends: (?number)[]}>} by topic id */
  #ends = new Map();

  /** @param {string} name @returns {Sample[]} oldest first */
  series(name) {
    return this.#series.get(name) ?? [];
  }

  /** @param {string} name */
  latest(name) {
    return this.series(name).at(-1) ?? { value: null };
  }

  /** @param {string} name @param {?number} value null leaves a gap in the plot @param {boolean} isPartial */
  add(name, value, isPartial = false) {
    const ms = Date.now();
    this.#series.set(name, [...this.series(name).filter((each) => each.ms > ms - HISTORY_MS), { ms, value, isPartial }]);
  }

  /** @param {string} name @param {(?number)[]} summands null if unknown */
  addTotal(name, summands) {
    const { value, isPartial } = total(summands);
    this.add(name, value, isPartial);
  }

  /** Adds to "rate:NAME" and "bytes:NAME". @param {object} topic @returns {?(?number)[]} records per second, by partition */
  addTopic(topic) {
    const now = { ms: Date.now(), ends: topic.partitions.map((each) => each.high_watermark) };
    const before = this.#ends.get(topic.id);
    this.#ends.set(topic.id, now);
    this.addTotal(`bytes:${topic.topic}`, topic.partitions.map((each) => each.bytes));
    if (!before || now.ms <= before.ms) return null;
    const rates = now.ends.map((end, index) =>
      (end == null || before.ends[index] == null ? null : (Math.max(0, end - before.ends[index]) * 1000) / (now.ms - before.ms)));
    this.addTotal(`rate:${topic.topic}`, rates);
    return rates;
  }

  /** Adds each topic, and the totals to "rate" and "bytes". @param {?{items: object[], more: boolean}} topics null if unknown */
  addTopics(topics) {
    const { items, more } = topics ?? { items: [], more: true };
    const rates = items.map((topic) => this.addTopic(topic)).filter((each) => each != null);
    const unlisted = more ? [null] : [];
    if (rates.length > 0 || items.length === 0) this.addTotal("rate", [...rates.flat(), ...unlisted]);
    this.addTotal("bytes", [...items.flatMap((topic) => topic.partitions).map((each) => each.bytes), ...unlisted]);
  }

  /** Drops the topics and groups that are no longer sampled. */
  forgetOld() {
    const oldest = Date.now() - HISTORY_MS;
    for (const [name, samples] of this.#series) if (samples.at(-1).ms < oldest) this.#series.delete(name);
    for (const [id, { ms }] of this.#ends) if (ms < oldest) this.#ends.delete(id);
  }
}

/** @param {(?number)[]} values */
export const sum = (values) => values.reduce((result, value) => result + (value ?? 0), 0);

/** @param {(?number)[]} summands null if unknown @returns {{value: ?number, isPartial: boolean}} */
export function total(summands) {
  const unknown = summands.filter((each) => each == null).length;
  return unknown > 0 && unknown === summands.length ? { value: null, isPartial: false } : { value: sum(summands), isPartial: unknown > 0 };
}
