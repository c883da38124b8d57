// The keys of a topic with their last values: lists them, and then follows the topic's changes.

import { currentQuery, setQuery } from "./address.js";
import { get, queryText } from "./api.js";
import { saveRecords } from "./csv.js";
import { html, update } from "./dom.js";
import { KeyFields, parseDuration } from "./filter_fields.js";
import * as format from "./format.js";
import { KeyPanel } from "./key_panel.js";
import { BINARY, KeyTree, MAX_CHARACTERS, MAX_KEYS } from "./key_tree.js";
import { KeyTreeView } from "./key_tree_view.js";
import { pause, REST_FACTOR } from "./pacing.js";
import { NO_RIGHTS, rightsOn } from "./permissions.js";
import { gapIn, inTimeOrder, LARGEST_PAGE, persist, Reading, RecordReader, SEARCH_MS } from "./record_reader.js";
import { badge, button, controls, field, notice, textInput, topicTabs } from "./widgets.js";
import { publishRecord } from "./write_dialogs.js";

/** Further behind than this, a new listing is quicker than reading every change. */
const MAX_LAG = 100_000;
/** The ages in the tree go on, and the marks of fresh values end. */
const REDRAW_MS = 1000;
/** Browsers limit how often the URL may change, and an arrow key repeats faster. */
const LINK_DELAY_MS = 150;

class KeyBrowser {
  #name;
  #topic = null;
  #rights = NO_RIGHTS;
  #tree = new KeyTree();
  #view = new KeyTreeView((isOpened) => this.#onSelect(isOpened));
  #panel = new KeyPanel();
  #keys = new KeyFields();
  #find = textInput({ name: "find", type: "search", value: currentQuery().get("find") });
  #silent = textInput({ name: "silent", type: "search", class: "duration", placeholder: "such as 1h", value: currentQuery().get("silent") });
  #silence = html("span", { id: "silence", class: "hint" });
  #live = html("input", { name: "live", type: "checkbox", checked: currentQuery().get("live") !== "0" });
  #publish = button("Publish a record", () => this.#onPublish(), { name: "publish", hidden: true });
  #status = html("span", { id: "reading", class: "hint" });
  #outcome = html("div", { role: "status", class: "saved" });
  #notices = html("div");
  #tabs = html("div");
  #empty = html("p", { class: "card empty", hidden: true });
  #reading = new Reading();
  #redrawing = setInterval(() => this.#view.draw(), REDRAW_MS);
  #linking = 0;
  /** Where the changes go on; null until the keys are listed. */
  #cursor = null;
  #isComplete = true;
  #gap = "";

  /** @param {object} session @param {string} name */
  constructor(session, name) {
    this.#name = name;
    const query = currentQuery();
    this.#view.selected = query.has("selected_base64") ? BINARY + query.get("selected_base64") : query.get("selected");
    this.#view.search(this.#find.value, this.#silentMs);
    const form = controls(() => this.#submit(), this.#keys.element, html("button", { class: "primary" }, "Show"),
      field("Find in the list", this.#find), field("Silent for over", this.#silent), html("label", { class: "switch" }, this.#live, "Live"));
    const actions = html("span", { class: "actions" }, button("Download CSV", () => this.#save(), { name: "csv" }), this.#publish);
    this.element = html("div", {}, this.#tabs, form, html("p", { class: "controls" }, this.#status, this.#silence, actions),
      this.#outcome, this.#notices, html("div", { class: "keys" }, html("div", {}, this.#empty, this.#view.element), this.#panel.element));
    for (const input of [this.#find, this.#silent]) {
      input.addEventListener("input", () => this.#onSearch());
      input.addEventListener("keydown", (event) => {
        if (event.key !== "Enter") return;
        event.preventDefault();
        this.#view.element.focus();
      });
    }
    this.#live.addEventListener("change", () => {
      setQuery({ live: this.#live.checked ? null : "0" });
      this.#read();
    });
    rightsOn(session, name).then((rights) => {
      this.#rights = rights;
      this.#publish.hidden = !rights.mayWriteSome;
      this.#showSelected();
    });
  }

  /** @param {() => void} [onListed] */
  begin(onListed) {
    update(this.#tabs, topicTabs(this.#name, "keys"));
    this.#tree = new KeyTree();
    this.#cursor = null;
    this.#isComplete = true;
    this.#gap = "";
    this.#view.show(this.#tree);
    this.#draw();
    this.#read(onListed);
  }

  close() {
    this.#reading.stop();
    clearInterval(this.#redrawing);
    clearTimeout(this.#linking);
  }

  #submit() {
    setQuery(this.#keys.query, { isStep: true });
    this.begin();
  }

  get #silentMs() {
    return parseDuration(this.#silent.value.replaceAll(" ", "").replace("min", "m"));
  }

  #matchingRecords() {
    return [...this.#tree.root.records()].filter((each) => this.#view.matches(each));
  }

  #onSearch() {
    setQuery({ find: this.#find.value, silent: this.#silent.value });
    this.#view.search(this.#find.value, this.#silentMs);
    this.#draw();
  }

  /** @param {boolean} isOpened */
  #onSelect(isOpened) {
    const path = this.#view.selected;
    const query = path.startsWith(BINARY) ? { selected: null, selected_base64: path.slice(1) } : { selected: path, selected_base64: null };
    clearTimeout(this.#linking);
    this.#linking = setTimeout(() => setQuery(query), LINK_DELAY_MS);
    this.#showSelected();
    const isBelow = this.#panel.element.getBoundingClientRect().top >= this.#view.element.getBoundingClientRect().bottom;
    // Not at once, or the end of the tap could land on one of the panel's buttons.
    if (isOpened && isBelow) setTimeout(() => this.#panel.element.scrollIntoView({ block: "nearest" }), LINK_DELAY_MS);
  }

  #onPublish() {
    publishRecord(this.#name, this.#rights, {}, (outcome) => update(this.#outcome, html("p", { class: "hint" }, outcome)));
  }

  #save() {
    if (setQuery(this.#keys.query, { isStep: true })) return this.begin(() => this.#save());
    const records = this.#matchingRecords();
    const isWhole = this.#cursor != null && this.#lacks().length === 0;
    saveRecords(`${this.#name}-keys${isWhole ? "" : "-incomplete"}`, records);
    update(this.#outcome, html("p", { class: "hint" }, `Saved the last values of ${format.plural(records.length, "key")}.`));
  }

  // --- Reading ---

  /** @param {() => void} [onListed] */
  #read(onListed) {
    this.#reading.start(async (signal) => {
      if (this.#cursor == null) {
        update(this.#status, "Listing the keys…");
        this.#topic = await get(["topics", this.#name], {}, { signal });
        await this.#list(this.#tree, signal);
        this.#view.begin(this.#tree);
        onListed?.();
      }
      this.#draw();
      this.#report(this.#live.checked ? "catching up…" : `paused at ${format.clock(this.#view.knownMs)}`);
      for (let restMs = 0; this.#live.checked;) {
        await this.#follow(signal);
        this.#report("too far behind to read each change, so they are listed again");
        await pause(restMs);
        const began = performance.now();
        await this.#list(new KeyTree(), signal);
        restMs = REST_FACTOR * (performance.now() - began);
      }
    }, (message) => update(this.#status, message));
  }

  /** Fills `tree`, and shows it. @param {KeyTree} tree @param {AbortSignal} signal */
  async #list(tree, signal) {
    const query = queryText({ key: currentQuery().getAll("key"), limit: LARGEST_PAGE });
    // The first page's cursor is the oldest, so no change of any page is missed.
    let cursor = null;
    const beganMs = Date.now();
    if (tree === this.#tree) this.#view.knownMs = beganMs;
    for (let after = ""; after != null && !tree.isCut;) {
      const page = await persist(() => get(["topics", this.#name, "keys"], query + after, { signal, waitMs: SEARCH_MS }),
        signal, (error) => update(this.#status, `Still listing the keys: ${error.message}`));
      signal.throwIfAborted();
      for (const record of page.records) tree.apply(record);
      cursor ??= page.next;
      after = page.after == null ? null : `&after=${page.after}`; // the node has percent-encoded it
      this.#isComplete = page.complete;
      this.#gap ||= gapIn(page);
      if (after == null || tree !== this.#tree) continue;
      this.#report("listing more…");
      this.#view.show(tree);
      this.#draw();
    }
    this.#cursor = cursor;
    this.#tree = tree;
    this.#view.knownMs = beganMs;
    this.#view.show(tree);
    this.#draw();
  }

  /** Returns when it is too far behind. @param {AbortSignal} signal */
  async #follow(signal) {
    const reader = new RecordReader(this.#name, { key: currentQuery().getAll("key"), offset: this.#cursor }, signal);
    for await (const page of reader.tail(LARGEST_PAGE, (error) => this.#report(`not live. ${error.message}`))) {
      if (page.id !== this.#topic.id) throw new Error("The topic was deleted and created again. Press Show.");
      const nowMs = performance.now();
      for (const record of inTimeOrder(page.records)) this.#tree.apply(record, nowMs);
      this.#cursor = page.next;
      const left = reader.remaining(page);
      if (left > MAX_LAG || page.skipped) return;
      this.#gap = gapIn(page);
      if (left <= LARGEST_PAGE && !this.#gap) this.#view.knownMs = Date.now();
      this.#view.show();
      this.#draw();
      this.#report(left > LARGEST_PAGE ? `${format.plural(left, "record")} behind` : "live");
    }
  }

  // --- Showing ---

  /** @param {string} state */
  #report(state) {
    update(this.#status, `${format.plural(this.#tree.root.keys, "key")}, ${state}`);
  }

  #lacks() {
    return [
      this.#tree.isCut && `Keys are missing: the limit is ${format.count(MAX_KEYS)} keys or ${format.bytes(MAX_CHARACTERS)}. Narrow the key filter to see others.`,
      !this.#isComplete && "Older keys may be missing: without compaction, the node lists those in the last 1,000,000 records of each partition.",
      this.#gap,
    ].filter(Boolean);
  }

  #draw() {
    const isFiltered = currentQuery().has("key") || this.#tree.root.keys > 0;
    this.#empty.hidden = !this.#view.isEmpty || this.#cursor == null;
    this.#view.element.classList.toggle("bare", this.#view.isEmpty);
    update(this.#empty, isFiltered ? "No key matches." : "No record that you may read has a key and a value.");
    update(this.#silence, this.#silentMs == null
      ? this.#silent.value.trim() !== "" && "Write a duration such as 90s, 15m, 1h or 7d."
      : badge("warn", `${format.count(this.#matchingRecords().length)} silent`));
    update(this.#notices, this.#lacks().map((each) => notice(each)));
    this.#showSelected();
  }

  #showSelected() {
    const path = this.#cursor == null && this.#view.isEmpty ? null : this.#view.selected;
    this.#panel.show(this.#topic, this.#rights, path, path == null ? undefined : this.#tree.find(path));
  }
}

/** @param {object} session @param {string} topic @returns {import("./main.js").Page} */
export function keysPage(session, topic) {
  const browser = new KeyBrowser(session, topic);
  browser.begin();
  return { title: `Topic ${topic}`, element: browser.element, close: () => browser.close() };
}
