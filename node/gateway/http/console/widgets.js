// The pieces that several pages share.

import { address, currentQuery, setQuery } from "./address.js";
import { MAX_LISTED } from "./api.js";
import { html, update } from "./dom.js";
import { count, plural, visible, words } from "./format.js";

/** @typedef {import("./dom.js").Content} Content */
/** @typedef {{title: string, cell: (row: any) => Content, numeric?: boolean, optional?: boolean}} Column */

/**
 * A narrow screen hides the `optional` columns, and scrolls the rest sideways.
 * @param {string} label @param {Column[]} columns @param {any[]} rows @param {Content} whenEmpty
 */
export function table(label, columns, rows, whenEmpty = "") {
  if (rows.length === 0) return html("p", { class: "card empty" }, whenEmpty);
  const style = ({ numeric, optional }) => [numeric && "numeric", optional && "optional"].filter(Boolean).join(" ");
  const heading = (column) => html("th", { scope: "col", class: style(column) }, column.title);
  const line = (row) => html("tr", {}, columns.map((column) => html("td", { class: style(column) }, column.cell(row))));
  return html("div", { class: "card scrolls" },
    html("table", { "aria-label": label },
      html("thead", {}, html("tr", {}, columns.map(heading))), html("tbody", {}, rows.map(line))));
}

/** @param {"good" | "warn" | "bad" | "plain"} tone @param {string} text */
export const badge = (tone, text) => html("span", { class: `badge ${tone}` }, text);

/** The parts between backticks are commands. @param {string} message */
export const advice = (message) => visible(message).split("`").map((part, index) => (index % 2 ? html("code", {}, part) : part));

/** @param {[string, any][]} facts */
export const factList = (facts) =>
  html("dl", { class: "card facts" }, facts.map(([term, value]) => html("div", {}, html("dt", {}, term), html("dd", {}, value))));

/** @param {string} label @param {?number} value @param {number} most */
export const bar = (label, value, most) => html("progress", { value: value ?? 0, max: most || 1, "aria-label": label });

/** @param {"topics" | "groups" | "links" | "devices" | "sites"} section @param {string} name */
export const link = (section, name) => html("a", { href: address([section, name]) }, visible(name));

/** Moves the rows of the mesh's own topics to the end. @param {{topic: string}[]} rows */
export const internalLast = (rows) => [...rows].sort((a, b) => a.topic.startsWith("__") - b.topic.startsWith("__"));

/** How many rows are in each state. @param {Record<string, string>} tones by state @param {{state: string}[]} rows */
export function tally(tones, rows) {
  return html("p", { class: "controls tally" }, Object.entries(tones).map(([state, tone]) => {
    const found = rows.filter((row) => row.state === state).length;
    return found > 0 && badge(tone, `${count(found)} ${words(state)}`);
  }));
}

/** @param {string} label @param {HTMLElement} input */
export const field = (label, input) => html("label", {}, html("span", {}, label), input);

/** @param {import("./dom.js").Attributes} attributes */
export const textInput = (attributes) => html("input", { autocapitalize: "off", autocomplete: "off", spellcheck: "false", ...attributes });

/** @param {Record<string, string> | Map<string, string>} titles by value @param {string} name @param {?string} [chosen] */
export function select(titles, name, chosen) {
  const option = ([value, title]) => html("option", { value, selected: value === chosen }, title);
  return html("select", { name }, (titles instanceof Map ? [...titles] : Object.entries(titles)).map(option));
}

/** Not for `update`, which drops listeners. @param {string} label @param {() => void} onClick @param {import("./dom.js").Attributes} attributes */
export function button(label, onClick, attributes = {}) {
  const element = html("button", { type: "button", ...attributes }, label);
  element.addEventListener("click", onClick);
  return element;
}

/** @param {string} action see `onActions` @param {string} label @param {import("./dom.js").Attributes} attributes */
export const actionButton = (action, label, attributes = {}) => html("button", { type: "button", "data-action": action, ...attributes }, label);

/** For the buttons with `data-action` that `update` puts into `parent`. @param {Element} parent @param {Record<string, (data: DOMStringMap) => void>} actions */
export function onActions(parent, actions) {
  parent.addEventListener("click", ({ target }) => {
    const data = target.closest("[data-action]")?.dataset;
    if (data) actions[data.action](data);
  });
}

/** A row of inputs. @param {() => void} onSubmit @param {...Content} content */
export function controls(onSubmit, ...content) {
  const form = html("form", { class: "controls" }, content);
  form.addEventListener("submit", (event) => {
    event.preventDefault();
    onSubmit();
  });
  return form;
}

/** Says that a view is incomplete. @param {...Content} content */
export const notice = (...content) => html("p", { class: "notice warn" }, content);

/**
 * Opens a modal form. It closes when `submit` succeeds, and otherwise shows the error and keeps the input.
 * @param {string} title @param {Content} content @param {string} verb @param {() => Promise<void>} submit
 */
export function openDialog(title, content, verb, submit) {
  const refusal = html("p", { role: "alert", class: "refusal" });
  const form = html("form", {}, html("h2", { id: "dialog-title" }, title), content, refusal,
    html("div", { class: "controls" }, html("button", { class: "primary" }, verb), button("Cancel", () => dialog.close())));
  const dialog = html("dialog", { class: "card", "aria-labelledby": "dialog-title" }, form);
  form.addEventListener("submit", async (event) => {
    event.preventDefault();
    if (form.ariaBusy === "true") return;
    form.ariaBusy = "true";
    update(refusal);
    await submit().then(() => dialog.close(), (error) => update(refusal, visible(error.message)));
    form.ariaBusy = "false";
  });
  dialog.addEventListener("close", () => dialog.remove());
  document.querySelector("main").append(dialog);
  dialog.showModal();
}

/** Begins with the focus on Cancel. @param {string} title @param {string} effect @param {string} verb @param {() => Promise<void>} submit */
export function confirmDialog(title, effect, verb, submit) {
  openDialog(title, html("p", {}, effect), verb, submit);
  document.querySelector("dialog .controls [type=button]").focus();
}

/** The views of one topic. The key filters and the time range go along. @param {string} topic @param {string} current */
export function topicTabs(topic, current) {
  const query = currentQuery();
  const [key, from, to] = [query.getAll("key"), query.get("from"), query.get("to")];
  const tab = (title, part, kept) => html("a",
    { href: address(["topics", topic, part].filter(Boolean), kept), "aria-current": part === current ? "page" : "false" }, title);
  return html("nav", { class: "tabs", "aria-label": "Views of the topic" },
    tab("Overview", "", {}), tab("Keys", "keys", { key }), tab("Records", "records", { key, from, to }),
    tab("Plot", "plot", { key, from: from ?? (to ? null : "-1h"), to }));
}

/** Says why totals are partial. @param {object[]} topics */
export function unknownPartitions(topics) {
  const unknown = topics.flatMap((topic) => topic.partitions).filter((each) => each.bytes == null).length;
  return unknown > 0 && notice(`Rates and sizes leave out ${plural(unknown, "partition")} without a leader that responds.`);
}

/** @param {string} what @param {boolean} more */
export function listLimit(what, more) {
  return more && html("p", { class: "hint" }, `Only the first ${count(MAX_LISTED)} ${what} are shown and counted.`);
}

/** Keeps its text in the URL's parameter `find`. @param {string} label @param {() => void} onInput */
export function searchBox(label, onInput) {
  const input = textInput({ type: "search", value: currentQuery().get("find") });
  input.addEventListener("input", () => {
    setQuery({ find: input.value });
    onInput();
  });
  return html("div", { class: "controls" }, field(label, input));
}

export const searchedText = () => (currentQuery().get("find") ?? "").trim();

/**
 * A list with a search box above it. `show` replaces the rows, and `controls` has the box.
 * @param {string} label @param {(row: any) => string} nameOf @param {(rows: any[], isFiltered: boolean) => Content} draw
 */
export function filteredList(label, nameOf, draw) {
  const list = html("div");
  let all = [];
  const show = (rows) => {
    all = rows;
    const wanted = searchedText().toLowerCase();
    update(list, draw(all.filter((row) => nameOf(row).toLowerCase().includes(wanted)), wanted !== ""));
  };
  const box = searchBox(label, () => show(all));
  return { element: html("div", {}, box, list), controls: box, show };
}
