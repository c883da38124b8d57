// Reads a topic's records page by page: up to its present end, or on and on.

import { get } from "./api.js";
import * as format from "./format.js";
import { pause, whenVisible } from "./pacing.js";

/** The most records that the node puts into a page. */
export const LARGEST_PAGE = 10_000;
/** The node gives up on a request after 30 s, and a search through a long topic may need that. */
export const SEARCH_MS = 20_000;
/** The node ends a wait early only for a record, so other news, such as an aborted transaction, takes this long. */
const WAIT_MS = 5000;
const TAIL_PAUSE_MS = 250;
const RETRY_MS = 2000;

/** @param {Error & {status?: number}} error */
const mayPass = ({ status }) => status === 0 || status === 429 || status >= 500;

/**
 * Repeats a request while the node is away, is busy or lacks a leader.
 * @param {(isRepeated: boolean) => Promise<object>} request @param {AbortSignal} signal @param {(error: Error) => void} onRetry
 */
export async function persist(request, signal, onRetry) {
  for (let isRepeated = false; ; isRepeated = true) {
    try {
      return await request(isRepeated);
    } catch (error) {
      if (signal.aborted || !mayPass(error)) throw error;
      onRetry(error);
    }
    await pause(RETRY_MS);
  }
}

/** Merges the partitions by time. Each keeps the order of its offsets, whatever its timestamps say. @param {object[]} records */
export function inTimeOrder(records) {
  const newest = new Map();
  const dated = records.map((record) => {
    newest.set(record.partition, Math.max(newest.get(record.partition) ?? 0, record.timestamp_ms));
    return { record, ms: newest.get(record.partition) };
  });
  return dated.sort((a, b) => a.ms - b.ms).map((each) => each.record);
}

/** Says which records a page lacks, or "". @param {object} page */
export function gapIn({ partitions, skipped = [] }) {
  const unread = partitions.find((each) => each.high_watermark == null);
  if (unread) return `Partition ${unread.partition} has no leader, so its records are missing.`;
  const [gap] = skipped;
  return gap ? `Partition ${gap.partition} has no records from offset ${gap.from} up to ${gap.to}: ${format.visible(gap.reason)}` : "";
}

export class RecordReader {
  #topic;
  #query;
  #signal;
  /** Where the next page begins: a position or a cursor of the API. */
  offset;

  /** @param {string} topic @param {import("./api.js").Query} query @param {AbortSignal} signal makes each method throw */
  constructor(topic, { offset = "earliest", ...query }, signal) {
    this.#topic = topic;
    this.#query = query;
    this.#signal = signal;
    this.offset = offset;
  }

  /** Reads only these keys from now on. @param {string[]} key filters */
  narrowTo(key) {
    this.#query = { ...this.#query, key };
  }

  /** How many offsets follow a page. @param {object} page */
  remaining(page) {
    return page.partitions.reduce((total, each) => total + Math.max(0, this.#endOf(each) - each.next_offset), 0);
  }

  /** Yields pages, some of them empty, up to where the topic ended at the first. @param {number} limit */
  async* toEnd(limit = LARGEST_PAGE) {
    for (let ends = null; ;) {
      const before = this.offset;
      const page = await this.#page(limit, 0);
      ends ??= new Map(page.partitions.map((each) => [each.partition, this.#endOf(each)]));
      const isLast = page.partitions.every((each) => each.high_watermark == null || each.next_offset >= (ends.get(each.partition) ?? 0));
      yield { ...page, isLast };
      if (isLast) return;
      if (page.next === before) await pause(TAIL_PAUSE_MS);
    }
  }

  /** Yields new records as they come, and rests while the page is hidden. @param {number} limit @param {(error: Error) => void} onRetry */
  async* tail(limit, onRetry) {
    for (let waitMs = 0; ; waitMs = WAIT_MS) {
      await whenVisible();
      // Neither the first request nor a repeated one waits, so that the view learns at once that it is live.
      yield await persist((isRepeated) => this.#page(limit, isRepeated ? 0 : waitMs), this.#signal, onRetry);
      await pause(TAIL_PAUSE_MS);
    }
  }

  /** @param {object} partition */
  #endOf(partition) {
    return (this.#query.isolation === "uncommitted" ? null : partition.stable_end) ?? partition.high_watermark;
  }

  /** @param {number} limit @param {number} waitMs */
  async #page(limit, waitMs) {
    const query = { ...this.#query, offset: this.offset, limit, wait: `${waitMs}ms` };
    const page = await get(["topics", this.#topic, "records"], query, { signal: this.#signal, waitMs: waitMs || SEARCH_MS });
    this.#signal.throwIfAborted();
    this.offset = page.next;
    return page;
  }
}

/** The one read of a view that is under way. */
export class Reading {
  #controller = new AbortController();

  stop() {
    this.#controller.abort();
  }

  /** Stops the former read. @param {(signal: AbortSignal) => Promise<void>} read @param {(message: string) => void} onError */
  start(read, onError) {
    this.stop();
    this.#controller = new AbortController();
    const { signal } = this.#controller;
    return read(signal).catch((error) => signal.aborted || onError(format.visible(error.message)));
  }
}
