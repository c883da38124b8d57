// Plots a number in a topic's values over a time range, with one curve for each key. An open range stays live.

import { currentQuery, setQuery } from "./address.js";
import { CsvDownload } from "./csv.js";
import { html, update } from "./dom.js";
import { currentFilter, isRelative, KeyFields, parseTime, RangeFields } from "./filter_fields.js";
import * as format from "./format.js";
import { sum } from "./history.js";
import { gapIn, LARGEST_PAGE, Reading, RecordReader } from "./record_reader.js";
import { Series } from "./series.js";
import { SeriesView } from "./series_view.js";
import { numberIn, numericFields } from "./value_tree.js";
import { button, controls, field, notice, topicTabs } from "./widgets.js";

const MAX_SERIES = 8; // the style sheet has so many colours
/** Read for the range, and kept while the plot is live. */
const MAX_RECORDS = 500_000;
const MAX_FIELDS = 200;
/** A key filter has at most 1,024 bytes. */
const MAX_FILTER_CHARACTERS = 340;
/** The fields are sought in so many records of each page, and in the first of each key. */
const SAMPLED_RECORDS = 20;
const REDRAW_MS = 1000;
const MIN_SPAN_MS = 10;
/** Such a field is rarely the one to plot. */
const TIME_OR_ID = /(?:^|[._])(?:ts|time|timestamp|id|seq)(?:_\w+)?$/i;

const collator = new Intl.Collator("en", { numeric: true });

/** The numbers of one field in the records that a plot has read. */
class Readings {
  /** @type {Map<string, Series>} by the key's label */
  series = new Map();
  /** @type {Set<string>} */
  fields = new Set();
  records = 0;
  withoutNumber = 0;
  hasMoreKeys = false;
  gap = "";
  /** Whether a key filter can name each of the series. */
  #hasPlainKeys = true;

  /** @param {?string} field null to take the first that has a number */
  constructor(field) {
    this.field = field;
  }

  get size() {
    return sum([...this.series.values()].map((each) => each.size));
  }

  /** @param {object} page */
  add(page) {
    this.gap ||= gapIn(page);
    this.records += page.records.length;
    page.records.forEach((record, index) => {
      const name = record.key ?? (record.key_base64 ? `base64 ${record.key_base64}` : "(no key)");
      const isNew = !this.series.has(name);
      const hasPlace = !isNew || this.series.size < MAX_SERIES;
      if (index < SAMPLED_RECORDS || (isNew && hasPlace)) this.#noteFields(record);
      if (!hasPlace && this.hasMoreKeys) return;
      const value = this.field == null ? null : numberIn(record, this.field);
      if (value == null) this.withoutNumber += 1;
      else if (!hasPlace) this.hasMoreKeys = true;
      else (this.series.get(name) ?? this.#addSeries(name, record)).add(record.timestamp_ms, value);
    });
  }

  /** Once the plot is full, the node need not send other keys. @param {RecordReader} reader */
  narrow(reader) {
    if (this.hasMoreKeys && this.#hasPlainKeys && this.series.size === MAX_SERIES) reader.narrowTo([...this.series.keys()]);
  }

  /** @param {number} ms */
  dropBefore(ms) {
    for (const [name, series] of this.series) {
      series.dropBefore(ms);
      if (series.size === 0) this.series.delete(name);
    }
  }

  /** @param {string} name @param {object} record */
  #addSeries(name, { key }) {
    this.#hasPlainKeys &&= Boolean(key) && !/[+#]/.test(key) && key.length <= MAX_FILTER_CHARACTERS;
    return this.series.set(name, new Series()).get(name);
  }

  /** @param {object} record */
  #noteFields(record) {
    const found = numericFields(record, MAX_FIELDS);
    for (const each of found) if (this.fields.size < MAX_FIELDS) this.fields.add(each);
    this.field ??= found.find((each) => !TIME_OR_ID.test(each)) ?? found[0];
  }
}

class PlotBrowser {
  #topic;
  #keys = new KeyFields();
  #range = new RangeFields();
  #field = html("select", { name: "field" });
  #view = new SeriesView((fromMs, toMs) => this.#zoom(fromMs, toMs));
  #status = html("span", { id: "reading", class: "hint" });
  #notices = html("div");
  #tabs = html("div");
  #csv;
  #reading = new Reading();
  #readings = new Readings(null);
  #redrawing = 0;
  #isCut = false;
  /** The end of the status line. */
  #state = "";

  /** @param {string} topic */
  constructor(topic) {
    this.#topic = topic;
    this.#csv = new CsvDownload(topic, () => {
      if (this.#applyForm()) this.begin();
      return { query: currentFilter(), field: this.#readings.field ?? "" };
    });
    const form = controls(() => this.#submit(), this.#keys.element, field("Number", this.#field), this.#range.element,
      html("button", { class: "primary" }, "Show"));
    const actions = html("span", { class: "actions" }, button("Zoom out", () => this.#view.zoomOut(), { name: "zoom-out" }), this.#csv.button);
    this.element = html("div", {}, this.#tabs, form, html("p", { class: "controls" }, this.#status, actions),
      this.#csv.report, this.#notices, this.#view.element);
    this.#field.addEventListener("change", () => this.#submit());
  }

  begin() {
    const chosen = currentQuery().get("field");
    update(this.#tabs, topicTabs(this.#topic, "plot"));
    update(this.#status, "Reading…");
    clearInterval(this.#redrawing);
    this.#readings = new Readings(chosen === "." ? "" : chosen);
    this.#isCut = false;
    this.#showFields();
    this.#reading.start((signal) => this.#read(signal), (message) => {
      clearInterval(this.#redrawing);
      if (this.#readings.records === 0) this.#view.show("", [], null);
      update(this.#notices, this.#readings.records > 0 && notice("The plot is incomplete, because the read has failed."));
      update(this.#status, message);
    });
  }

  close() {
    this.#reading.stop();
    this.#csv.close();
    clearInterval(this.#redrawing);
  }

  /** Puts the form into the URL. False if it was there already. */
  #applyForm() {
    return setQuery({ ...this.#keys.query, ...this.#range.query, field: this.#field.value }, { isStep: true });
  }

  #submit() {
    this.#applyForm();
    this.begin();
  }

  /** @param {number} fromMs @param {number} toMs */
  #zoom(fromMs, toMs) {
    if (toMs - fromMs < MIN_SPAN_MS) return;
    if (Math.abs(Date.now() - toMs) < 2 * REDRAW_MS) { // it stays live
      const seconds = Math.ceil((toMs - fromMs) / 1000);
      this.#range.show(seconds < 120 ? `-${seconds}s` : `-${Math.round(seconds / 60)}m`, "");
      return this.#submit();
    }
    const unitMs = toMs - fromMs > 60_000 ? 1000 : 1;
    const [from, to] = [Math.floor(fromMs / unitMs), Math.ceil(toMs / unitMs)].map((units) => new Date(Math.max(0, units * unitMs)).toJSON());
    this.#range.show(from ?? "", to ?? "");
    this.#submit();
  }

  /** @param {AbortSignal} signal */
  async #read(signal) {
    const isLive = ["now", null].includes(currentQuery().get("to"));
    const reader = new RecordReader(this.#topic, { ...currentFilter(), ...(isLive && { to: null }) }, signal);
    const readings = this.#readings;
    this.#state = "reading…";
    this.#redrawing = setInterval(() => document.hidden || this.#draw(), REDRAW_MS);
    for await (const page of reader.toEnd()) {
      readings.add(page);
      readings.narrow(reader);
      this.#state = `reading, with ${format.plural(reader.remaining(page), "record")} to go…`;
      this.#isCut = !page.isLast && readings.records >= MAX_RECORDS;
      if (this.#isCut) break;
    }
    this.#state = isLive && !this.#isCut ? "live" : "";
    this.#draw();
    if (this.#state === "live") await this.#follow(reader);
    clearInterval(this.#redrawing);
  }

  /** Returns when the plot is full. @param {RecordReader} reader */
  async #follow(reader) {
    for await (const page of reader.tail(LARGEST_PAGE, (error) => (this.#state = `not live. ${error.message}`))) {
      this.#readings.add(page);
      this.#readings.narrow(reader);
      const left = reader.remaining(page);
      this.#state = left > LARGEST_PAGE ? `${format.plural(left, "record")} behind` : "live";
      if (this.#readings.size >= MAX_RECORDS) break;
    }
    this.#isCut = true;
    this.#state = "";
    this.#draw();
  }

  /** In the URL "." is the whole value, and no field leaves the choice to the page. */
  #showFields() {
    const { field: chosen, fields } = this.#readings;
    const names = [...new Set([...fields, chosen])].filter((each) => each != null);
    const option = (name) => html("option", { value: name || "." }, format.visible(name) || "The whole value");
    if (String(names) === this.#field.dataset.names && names.length > 0) return;
    this.#field.dataset.names = String(names);
    update(this.#field, names.map(option), names.length === 0 && html("option", { value: "" }, "The first found"));
    this.#field.value = chosen == null ? "" : chosen || ".";
  }

  /** The chosen range. An open side ends at the values, or now if they are recent. @param {Series[]} all */
  #shownRange(all) {
    const [from, to] = ["from", "to"].map((name) => currentQuery().get(name) ?? "");
    const [firstMs, lastMs] = [Math.min(...all.map((each) => each.samples[0].ms)), Math.max(...all.map((each) => each.samples.at(-1).ms))];
    const fromMs = Math.min(parseTime(from) ?? firstMs, firstMs);
    const toMs = Math.max(parseTime(to) ?? (isRelative(from) ? Date.now() : lastMs), lastMs);
    return toMs > fromMs ? { fromMs, toMs } : { fromMs: fromMs - 1000, toMs: toMs + 1000 };
  }

  #draw() {
    const readings = this.#readings;
    if (this.#state === "live") readings.dropBefore(parseTime(currentQuery().get("from") ?? "") ?? 0);
    const named = [...readings.series].sort(([a], [b]) => collator.compare(a, b)).map(([name, series]) => [format.visible(name), series]);
    const title = format.visible(readings.field || "The value");
    this.#showFields();
    this.#view.show(title, named, named.length > 0 ? this.#shownRange(named.map(([, series]) => series)) : null);
    const lacking = readings.withoutNumber > 0 && `${format.plural(readings.withoutNumber, "record")} without that number`;
    update(this.#status, [format.plural(readings.size, "value"), lacking, this.#state].filter(Boolean).join(", "));
    update(this.#notices,
      this.#isCut && notice(`The plot stops after ${format.count(MAX_RECORDS)} records, so later ones are missing. Choose a shorter range or fewer keys.`),
      readings.hasMoreKeys && notice(`More keys match, but a plot has at most ${MAX_SERIES}. Narrow the key filter to see others.`),
      readings.gap && notice(readings.gap),
      named.length === 0 && !this.#state.startsWith("reading") && html("p", { class: "card empty" }, readings.withoutNumber > 0
        ? `No value in this range has a number${readings.field ? ` at ${title}` : ""}.`
        : "No record matches in this range. Try an earlier start, or other keys."));
  }
}

/** @param {string} topic @returns {import("./main.js").Page} */
export function plotPage(topic) {
  const browser = new PlotBrowser(topic);
  browser.begin();
  return { title: `Topic ${topic}`, element: browser.element, close: () => browser.close() };
}
