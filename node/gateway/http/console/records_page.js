// The record browser: reads a topic from a chosen place and through a filter, page by page or as a live tail.

import { currentQuery, setQuery } from "./address.js";
import { CsvDownload } from "./csv.js";
import { html, update } from "./dom.js";
import { currentFilter, KeyFields, parseTime, RangeFields, timeForInput, timeForLink } from "./filter_fields.js";
import * as format from "./format.js";
import { rightsOn } from "./permissions.js";
import { CUT, MAX_RECORDS, RecordList } from "./record_list.js";
import { inTimeOrder, Reading, RecordReader } from "./record_reader.js";
import { button, controls, field, notice, select, textInput, topicTabs } from "./widgets.js";
import { publishRecord } from "./write_dialogs.js";

const PAGE_RECORDS = 100;
const RECENT = 20;
/**
 * The newest records are sought in ever more of each partition's last `offsets`, until there are `enough`.
 * A tail that is more than `maxLag` offsets behind jumps to the end, because nobody can read that fast.
 */
const UNFILTERED = { offsets: [RECENT, 200, 2000], enough: 1, maxLag: 2000 };
const FILTERED = { offsets: [100, 1000, 10_000, 100_000, 1_000_000], enough: RECENT, maxLag: 20_000 };
/** The search for the newest records ends early after so many. */
const MAX_PASSED_RECORDS = 20_000;

class RecordBrowser {
  #topic;
  #list = new RecordList();
  #keys = new KeyFields();
  #range = new RangeFields();
  #start;
  #place = textInput({ name: "place", class: "time", required: true });
  #placeField = field("Offset or time", this.#place);
  #partition = html("input", { name: "partition", type: "number", min: 0, placeholder: "all", value: currentQuery().get("partition") });
  #isolation = select({ "": "Committed only", uncommitted: "Also open and aborted" }, "isolation", currentQuery().get("isolation"));
  #live = html("input", { name: "live", type: "checkbox" });
  #more = button("Read on", () => this.#readOn(), { hidden: true });
  #status = html("span", { id: "reading", class: "hint" });
  #notices = html("div");
  #tabs = html("div");
  #csv;
  #reading = new Reading();
  /** Of the records in the list. Its offset is null until the first page is there. */
  #query = { offset: null };
  #search = UNFILTERED;
  #lack = "";

  /** @param {object} session @param {string} topic */
  constructor(session, topic) {
    this.#topic = topic;
    this.#csv = new CsvDownload(topic, () => {
      if (!form.reportValidity()) throw new Error("The form is incomplete.");
      if (this.#applyForm()) this.begin();
      return { query: this.#chosenQuery() };
    });
    this.#showStart();
    const form = controls(() => this.#submit(),
      this.#keys.element, this.#range.element, field("Start at", this.#start), this.#placeField,
      field("Partition", this.#partition), field("Transactions", this.#isolation),
      html("button", { class: "primary" }, "Show"), html("label", { class: "switch" }, this.#live, "Live tail"));
    const actions = html("span", { class: "actions" }, this.#csv.button);
    this.element = html("div", {}, this.#tabs, form,
      html("p", { class: "controls" }, this.#status, this.#more, actions), this.#csv.report, this.#notices, this.#list.element);
    this.#start.addEventListener("change", () => this.#onStartChosen());
    this.#range.element.addEventListener("change", () => {
      if (this.#start.value !== "newest" || !this.#range.query.to) return;
      this.#start.value = "earliest";
      this.#onStartChosen();
    });
    this.#live.addEventListener("change", () => this.#onLiveSwitched());
    rightsOn(session, topic).then((rights) => {
      const onDone = (outcome) => update(this.#csv.report, html("p", { class: "hint" }, outcome));
      if (rights.mayWriteSome) actions.append(button("Publish a record", () => publishRecord(topic, rights, {}, onDone), { name: "publish" }));
    });
  }

  begin() {
    update(this.#tabs, topicTabs(this.#topic, "records"));
    this.#list.clear();
    this.#query = { offset: null };
    this.#lack = "";
    update(this.#notices);
    this.#report("Reading…");
    this.#read(async (signal) => {
      const query = { ...this.#chosenQuery(), cut: CUT };
      this.#search = query.key.length > 0 || query.from || query.to ? FILTERED : UNFILTERED;
      const page = await (this.#startInLink() === "newest" ? this.#newest(query, signal) : this.#nextPage(query, signal));
      this.#query = query;
      this.#show(page, new RecordReader(this.#topic, query, signal));
    });
  }

  close() {
    this.#reading.stop();
    this.#csv.close();
  }

  // --- The form and the URL ---

  #startInLink() {
    return currentQuery().get("start") ?? (currentQuery().has("to") ? "earliest" : "newest");
  }

  #showStart() {
    const query = currentQuery();
    const titles = { newest: "The newest", earliest: "The beginning", offset: "An offset", time: "A time" };
    this.#start = select(titles, "from", this.#startInLink());
    this.#onStartChosen();
    this.#place.value = this.#start.value === "time" ? timeForInput(query.get("at") ?? "") : query.get("at");
    this.#live.checked = query.has("live") ? query.get("live") === "1" : this.#start.value === "newest";
  }

  #onStartChosen() {
    const example = { offset: "1200", time: "-1h, or 2030-01-31 08:00" }[this.#start.value];
    this.#place.disabled = this.#placeField.hidden = example === undefined;
    this.#place.placeholder = example ?? "";
  }

  #liveInLink() {
    return this.#live.checked === (this.#startInLink() === "newest") ? null : String(Number(this.#live.checked));
  }

  #submit() {
    this.#applyForm();
    this.begin();
  }

  /** Puts the form into the URL. False if it was there already. */
  #applyForm() {
    const place = this.#place.disabled ? "" : this.#place.value.trim();
    const start = this.#start.value;
    if (start !== this.#startInLink()) this.#live.checked = start === "newest";
    const isChanged = setQuery({
      ...this.#keys.query, ...this.#range.query, partition: this.#partition.value, isolation: this.#isolation.value,
      start: start === "newest" && !this.#range.query.to ? null : start, at: start === "time" ? timeForLink(place) : place,
    }, { isStep: true });
    setQuery({ live: this.#liveInLink() });
    return isChanged;
  }

  /** What the URL asks for. A download that starts at "the newest" has all records. */
  #chosenQuery() {
    const query = currentQuery();
    const [start, at] = [this.#startInLink(), query.get("at") ?? ""];
    const offset = start === "time" ? `@${parseTime(at) ?? 0}ms` : start === "offset" ? at : "earliest";
    return { ...currentFilter(), offset, partition: query.get("partition"), isolation: query.get("isolation") };
  }

  #onLiveSwitched() {
    setQuery({ live: this.#liveInLink() });
    if (this.#query.offset == null) return this.begin();
    if (this.#live.checked) {
      this.#report("New records appear at the top.");
      return this.#read(async () => {});
    }
    this.#reading.stop();
    this.#report("The tail is paused.");
    this.#more.hidden = false;
  }

  // --- Reading ---

  /** @param {string} text */
  #report(text) {
    update(this.#status, text);
  }

  /** @param {(signal: AbortSignal) => Promise<void>} first what to do before the tail */
  #read(first) {
    this.#more.hidden = this.#live.checked;
    this.#reading.start(async (signal) => {
      await first(signal);
      if (!this.#live.checked) return;
      const reader = new RecordReader(this.#topic, this.#query, signal);
      for await (const page of reader.tail(PAGE_RECORDS, (error) => this.#report(error.message))) this.#show(page, reader);
    }, (message) => this.#report(message));
  }

  #readOn() {
    if (this.#query.offset == null) return this.begin();
    this.#read(async (signal) => this.#show(await this.#nextPage(this.#query, signal), new RecordReader(this.#topic, this.#query, signal)));
  }

  /** The next page that has records, or the last one. @param {object} query @param {AbortSignal} signal */
  async #nextPage(query, signal) {
    const reader = new RecordReader(this.#topic, query, signal);
    for await (const page of reader.toEnd(PAGE_RECORDS)) {
      if (page.isLast || page.records.length > 0 || page.skipped) return page;
      this.#report(`Searching: ${format.plural(reader.remaining(page), "record")} to go.`);
    }
  }

  /** @param {object} query @param {AbortSignal} signal */
  async #newest(query, signal) {
    const { offsets, enough } = this.#search;
    let found;
    for (const back of offsets) {
      found = await this.#lastOffsets(query, back, signal);
      if (found.records.length >= enough || found.partitions.every((each) => each.next_offset <= back)) return found;
      this.#report(`Searching further back than ${format.plural(back, "record")}…`);
    }
    this.#lack = `Only the last ${format.count(offsets.at(-1))} offsets of each partition were searched. Start at the beginning to search all.`;
    return found;
  }

  /** As one page. @param {object} query @param {number} back @param {AbortSignal} signal */
  async #lastOffsets(query, back, signal) {
    const [records, skipped] = [[], []];
    for await (const page of new RecordReader(this.#topic, { ...query, offset: `-${back}` }, signal).toEnd()) {
      records.push(...page.records);
      skipped.push(...(page.skipped ?? []));
      if (page.isLast || records.length >= MAX_PASSED_RECORDS) return { ...page, skipped, records: inTimeOrder(records) };
    }
  }

  /** @param {object} page @param {RecordReader} reader */
  #show(page, reader) {
    this.#list.add(page);
    const left = reader.remaining(page);
    const isHeld = !this.#query.isolation && page.partitions.some((each) => each.next_offset >= (each.stable_end ?? Infinity));
    const jumps = this.#live.checked && left > this.#search.maxLag && page.records.length > 0;
    const isFiltered = this.#search === FILTERED;
    reader.offset = this.#query.offset = jumps ? `-${RECENT}` : page.next;
    if (jumps) this.#lack = `The tail could not keep up, and has skipped records; about ${format.count(left)} the last time. Download CSV has them.`;
    if (isHeld) this.#report("An open transaction holds back newer records.");
    else if (this.#live.checked) this.#report(this.#list.size > 0 ? "New records appear at the top." : `Waiting for records${isFiltered ? " that match" : ""}.`);
    else if (left > 0) this.#report(`${format.plural(left, "newer record")} remain${isFiltered ? " to be searched" : ""}.`);
    else this.#report(isFiltered && this.#list.size === 0 ? "No record matches." : "There are no newer records.");
    update(this.#notices, this.#lack && notice(this.#lack),
      this.#list.isCut && html("p", { class: "hint" }, `The list keeps the last ${MAX_RECORDS} records.`));
  }
}

/** @param {object} session @param {string} topic @returns {import("./main.js").Page} */
export function recordsPage(session, topic) {
  const browser = new RecordBrowser(session, topic);
  browser.begin();
  return { title: `Topic ${topic}`, element: browser.element, close: () => browser.close() };
}
