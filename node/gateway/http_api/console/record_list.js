// Shows records as text, and keeps their number bounded.

import { html } from "./dom.js";
import * as format from "./format.js";

const MAX_RECORDS = 500;
const PREVIEW_CHARACTERS = 400;
const MAX_CHARACTERS = 20_000;

/** @param {?string} text @param {?string} base64 @param {string} whenNull @returns {import("./dom.js").Content} */
function content(text, base64, whenNull) {
  const whole = text ?? base64;
  if (whole == null) return html("em", {}, whenNull);
  if (whole === "") return html("em", {}, "empty");
  const shown = (length) => html("samp", {}, format.visible(whole.slice(0, length)), whole.length > length && "…");
  const kind = text == null && html("em", {}, "base64 ");
  if (whole.length <= PREVIEW_CHARACTERS) return [kind, shown(PREVIEW_CHARACTERS)];
  return html("details", {},
    html("summary", {}, kind, shown(PREVIEW_CHARACTERS)), shown(MAX_CHARACTERS),
    whole.length > MAX_CHARACTERS && html("em", {}, ` ${format.count(whole.length - MAX_CHARACTERS)} more characters`));
}

/** @param {object} record */
function headers(record) {
  const list = record.header_list ??
    Object.entries(record.headers).flatMap(([name, values]) => [values].flat().map((value) => ({ name, value })));
  return list.map((each) => html("div", { class: "header" }, content(each.name), ": ", content(each.value, each.value_base64, "null")));
}

/** @param {object} record */
function recordItem(record) {
  const hasKey = record.key != null || record.key_base64 != null;
  return html("li", {},
    html("div", { class: "place" },
      html("span", {}, `partition ${record.partition}, offset ${record.offset}`),
      html("span", {}, `${format.time(record.timestamp_ms)} UTC`)),
    html("div", {},
      hasKey && html("div", { class: "key" }, content(record.key, record.key_base64)),
      html("div", { class: "value" }, content(record.value, record.value_base64, "null (a tombstone)")),
      headers(record)));
}

/** @param {object} range */
function skippedItem({ partition, from, to, reason }) {
  return html("li", { class: "skipped" }, `Partition ${partition} has no records from offset ${from} up to ${to}: ${reason}`);
}

/** The newest record is at the top, so that a live tail needs no scrolling. */
export class RecordList {
  element = html("ol", { class: "card records", "aria-label": "Records, newest first" });

  get size() {
    return this.element.childElementCount;
  }

  clear() {
    this.element.replaceChildren();
  }

  /** @param {object} page a response of the API */
  add({ records, skipped = [] }) {
    const items = [...skipped.map(skippedItem), ...inTimeOrder(records).map(recordItem)];
    this.element.prepend(...items.reverse());
    while (this.size > MAX_RECORDS) this.element.lastElementChild.remove();
  }
}

/** Merges the partitions by time. Each keeps the order of its offsets, whatever its timestamps say. @param {object[]} records */
function inTimeOrder(records) {
  const newest = new Map();
  const dated = records.map((record) => {
    newest.set(record.partition, Math.max(newest.get(record.partition) ?? 0, record.timestamp_ms));
    return { record, ms: newest.get(record.partition) };
  });
  return dated.sort((a, b) => a.ms - b.ms).map((each) => each.record);
}
