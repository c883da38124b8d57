// The record browser: reads a topic from a chosen place, page by page or as a live tail.

import { get } from "./api.js";
import { html, update } from "./dom.js";
import * as format from "./format.js";
import { RecordList } from "./record_list.js";
import { address, field } from "./widgets.js";

const PAGE_RECORDS = 100;
const RECENT = "-20";
/** Offsets may hold no records, so an empty first page looks further back. */
const LESS_RECENT = { [RECENT]: "-200", "-200": "-2000" };
const WAIT_MS = 20_000;
const TAIL_PAUSE_MS = 250;
const RETRY_MS = 2000;
/** A tail that is further behind than this jumps to the end, because nobody can read that fast. */
const MAX_TAIL_LAG = 2000;

/** @param {number} ms */
const pause = (ms) => new Promise((resolve) => setTimeout(resolve, ms));

/** @param {object} page @param {boolean} isCommitted */
function remaining(page, isCommitted) {
  const end = (each) => (isCommitted ? each.stable_end : null) ?? each.high_watermark;
  return page.partitions.reduce((total, each) => total + Math.max(0, end(each) - each.next_offset), 0);
}

class RecordBrowser {
  #topic;
  #list = new RecordList();
  #from = html("select", { name: "from" },
    html("option", { value: RECENT }, "The newest records"), html("option", { value: "earliest" }, "The beginning"),
    html("option", { value: "" }, "An offset"), html("option", { value: "@" }, "A time"));
  #place = html("input", { name: "place", disabled: true, required: true, autocapitalize: "off" });
  #partition = html("input", { name: "partition", type: "number", min: 0, placeholder: "all" });
  #isolation = html("select", { name: "isolation" },
    html("option", { value: "committed" }, "Committed only"), html("option", { value: "uncommitted" }, "Also open and aborted"));
  #live = html("input", { name: "live", type: "checkbox", checked: true });
  #more = html("button", { type: "button", hidden: true }, "Read on");
  #status = html("span", { id: "reading", class: "hint" });
  #reading = new AbortController();
  #query = {};

  /** @param {string} topic */
  constructor(topic) {
    this.#topic = topic;
    const form = html("form", { class: "controls" },
      field("Start at", this.#from), field("Offset or time", this.#place), field("Partition", this.#partition),
      field("Transactions", this.#isolation),
      html("button", { class: "primary" }, "Show"), html("label", { class: "switch" }, this.#live, "Live tail"));
    this.element = html("div", {},
      html("p", {}, html("a", { href: address("topics", topic) }, "Back to the topic")),
      form, html("p", { class: "controls" }, this.#status, this.#more), this.#list.element);
    form.addEventListener("submit", (event) => {
      event.preventDefault();
      this.begin();
    });
    this.#from.addEventListener("change", () => this.#onStartChosen());
    this.#live.addEventListener("change", () => (this.#live.checked ? this.#read() : this.#pauseTail()));
    this.#more.addEventListener("click", () => this.#read());
  }

  begin() {
    const place = this.#place.disabled ? "" : this.#place.value.trim();
    this.#query = { offset: this.#from.value + place, partition: this.#partition.value, limit: PAGE_RECORDS };
    this.#query.isolation = this.#isolation.value;
    this.#list.clear();
    this.#read({ isFirst: true });
  }

  close() {
    this.#reading.abort();
  }

  #onStartChosen() {
    const example = { "": "1200", "@": "-1h, or 2030-01-31T08:00Z" }[this.#from.value];
    this.#place.disabled = example === undefined;
    this.#place.placeholder = example ?? "";
    this.#live.checked = this.#from.value === RECENT;
    this.close();
  }

  #pauseTail() {
    this.close();
    this.#report("The tail is paused.");
    this.#more.hidden = false;
  }

  /** @param {string} text */
  #report(text) {
    update(this.#status, text);
  }

  async #read({ isFirst = false } = {}) {
    this.close();
    this.#reading = new AbortController();
    const { signal } = this.#reading;
    this.#more.hidden = this.#live.checked;
    for (let waitMs = isFirst || !this.#live.checked ? 0 : WAIT_MS; !signal.aborted; waitMs = WAIT_MS) {
      try {
        const page = await this.#page(waitMs, signal);
        if (signal.aborted) return;
        this.#show(page);
        if (!this.#live.checked) return;
        await pause(TAIL_PAUSE_MS);
      } catch (error) {
        if (signal.aborted) return;
        this.#report(error.message);
        const mayPass = error.status === 0 || error.status === 429 || error.status >= 500;
        if (!this.#live.checked || !mayPass) return;
        await pause(RETRY_MS);
      }
    }
  }

  /** @param {number} waitMs @param {AbortSignal} signal */
  async #page(waitMs, signal) {
    for (let { offset } = this.#query; ; offset = LESS_RECENT[offset]) {
      const page = await get(["topics", this.#topic, "records"], { ...this.#query, offset, wait: `${waitMs}ms` }, { signal, waitMs });
      const mayHaveOlder = page.partitions.some((each) => each.next_offset > -offset);
      if (waitMs > 0 || page.records.length > 0 || !mayHaveOlder || !Object.hasOwn(LESS_RECENT, offset)) return page;
    }
  }

  /** @param {object} page */
  #show(page) {
    this.#list.add(page);
    const isCommitted = this.#query.isolation === "committed";
    const left = remaining(page, isCommitted);
    const isHeld = isCommitted && page.partitions.some((each) => each.next_offset >= (each.stable_end ?? Infinity));
    const jumps = this.#live.checked && left > MAX_TAIL_LAG;
    this.#query.offset = jumps ? RECENT : page.next;
    if (jumps) this.#report(`The tail cannot keep up, and skips about ${format.plural(left, "record")}.`);
    else if (isHeld) this.#report("An open transaction holds back newer records.");
    else if (this.#live.checked) this.#report(this.#list.size > 0 ? "New records appear at the top." : "Waiting for records.");
    else this.#report(left > 0 ? `${format.plural(left, "newer record")} remain.` : "There are no newer records.");
  }
}

/** @param {string} topic @returns {import("./main.js").Page} */
export function recordsPage(topic) {
  const browser = new RecordBrowser(topic);
  browser.begin();
  return { title: `Records of ${topic}`, element: browser.element, close: () => browser.close() };
}
