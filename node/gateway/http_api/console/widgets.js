// The pieces that several pages share.

import { MAX_LISTED } from "./api.js";
import { html, update } from "./dom.js";
import { count } from "./format.js";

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

/** @param {string} label @param {?number} value @param {number} most */
export const bar = (label, value, most) => html("progress", { value: value ?? 0, max: most || 1, "aria-label": label });

/** @param {string[]} path */
export const address = (...path) => `#/${path.map(encodeURIComponent).join("/")}`;

/** @param {"topics" | "groups" | "links"} section @param {string} name */
export const link = (section, name) => html("a", { href: address(section, name) }, name);

/** @param {string} label @param {HTMLElement} input */
export const field = (label, input) => html("label", {}, html("span", {}, label), input);

/** @param {string} what @param {boolean} more */
export function listLimit(what, more) {
  return more && html("p", { class: "hint" }, `Only the first ${count(MAX_LISTED)} ${what} are shown and counted.`);
}

/**
 * A list with a search box above it. `show` replaces the rows.
 * @param {string} label @param {(row: any) => string} nameOf @param {(rows: any[], isFiltered: boolean) => Content} draw
 */
export function filteredList(label, nameOf, draw) {
  const input = html("input", { type: "search", autocapitalize: "off", spellcheck: "false" });
  const list = html("div");
  let all = [];
  const show = (rows) => {
    all = rows;
    const wanted = input.value.trim().toLowerCase();
    update(list, draw(all.filter((row) => nameOf(row).toLowerCase().includes(wanted)), wanted !== ""));
  };
  input.addEventListener("input", () => show(all));
  return { element: html("div", {}, html("div", { class: "controls" }, field(label, input)), list), show };
}
