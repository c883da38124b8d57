// Shows a KeyTree. Only the rows in sight are in the page, so the number of keys does not matter.

import { html, update } from "./dom.js";
import * as format from "./format.js";
import { BINARY, KeyTree } from "./key_tree.js";
import { valueLine } from "./value_view.js";

/** @typedef {import("./key_tree.js").Branch} Branch */

const ROW_PX = 32; // as in the style sheet
const SPARE_ROWS = 8;
/** A tree with no more keys than this begins unfolded. */
const FEW_KEYS = 30;
const FRESH_MS = 900;
const NAME_CHARACTERS = 200;

/** @param {string} path or one level of it */
export const keyLabel = (path) => format.visible(path.replace(BINARY, "base64 ")) || "(empty)";

export class KeyTreeView {
  #rowsElement = html("div", { role: "none" });
  #canvas = html("div", { role: "none" }, this.#rowsElement);
  element = html("div", { class: "card tree", role: "tree", tabindex: 0, "aria-label": "Keys" }, this.#canvas);
  /** The path of the selected branch. @type {?string} */
  selected = null;
  /** Up to this time the tree has every change. A key is silent by then, because a later value would be unknown. */
  knownMs = 0;
  #tree = new KeyTree();
  #onSelect;
  /** What the user has folded or unfolded, by path. @type {Map<string, boolean>} */
  #choices = new Map();
  #beginsUnfolded = false;
  #wanted = "";
  /** @type {?number} */
  #silentMs = null;
  /** @type {{branch: Branch, isOpen: boolean, position: number, siblings: number}[]} */
  #rows = [];

  /** @param {(isOpened: boolean) => void} onSelect `isOpened`: a key with a value was tapped or clicked */
  constructor(onSelect) {
    this.#onSelect = onSelect;
    this.element.addEventListener("scroll", () => this.draw());
    this.element.addEventListener("keydown", (event) => this.#onKey(event));
    // Not on a click, which is lost if a change redraws the row while the button is down.
    this.element.addEventListener("mousedown", (event) => this.#onPress(event));
  }

  /** Takes a new listing, and unfolds it as far as the selected key. @param {KeyTree} tree */
  begin(tree) {
    this.#beginsUnfolded = tree.root.keys <= FEW_KEYS;
    const chosen = this.selected == null ? null : tree.find(this.selected);
    for (let above = chosen?.parent; above?.parent; above = above.parent) this.#choices.set(above.path, true);
    this.show(tree);
    this.#scrollTo(this.#selectedIndex());
  }

  /** @param {KeyTree} tree */
  show(tree = this.#tree) {
    this.#tree = tree;
    this.#rows = [];
    this.#addRows(tree.root);
    this.#canvas.style.height = `${this.#rows.length * ROW_PX}px`;
    this.draw();
  }

  /** Leaves only the keys that contain a text, and whose values are older than `silentMs`. @param {string} text @param {?number} silentMs */
  search(text, silentMs) {
    this.#silentMs = silentMs;
    this.#wanted = text.trim().toLowerCase();
    this.#choices.clear();
    this.element.scrollTop = 0;
    this.begin(this.#tree);
  }

  /** @param {object} record */
  matches({ key, key_base64, timestamp_ms }) {
    const isOldEnough = this.#silentMs == null || this.knownMs - timestamp_ms > this.#silentMs;
    return isOldEnough && (key ?? key_base64).toLowerCase().includes(this.#wanted);
  }

  get #isSearching() {
    return this.#wanted !== "" || this.#silentMs != null;
  }

  get isEmpty() {
    return this.#rows.length === 0;
  }

  draw() {
    const first = Math.max(0, Math.floor(this.element.scrollTop / ROW_PX) - SPARE_ROWS);
    const shown = this.#rows.slice(first, first + Math.ceil(window.innerHeight / ROW_PX) + 2 * SPARE_ROWS);
    this.#rowsElement.style.transform = `translateY(${first * ROW_PX}px)`;
    update(this.#rowsElement, shown.map((row, index) => this.#rowElement(row, first + index)));
    const active = this.#rowsElement.querySelector("[aria-selected=true]");
    if (active) this.element.setAttribute("aria-activedescendant", active.id);
    else this.element.removeAttribute("aria-activedescendant");
  }

  /** @param {Branch} branch */
  #hasMatch(branch) {
    return (branch.record && this.matches(branch.record)) || (branch.hasChildren && branch.children.some((child) => this.#hasMatch(child)));
  }

  /** @param {Branch} parent */
  #addRows(parent) {
    const children = this.#isSearching ? parent.children.filter((child) => this.#hasMatch(child)) : parent.children;
    children.forEach((branch, index) => {
      const isOpen = branch.hasChildren &&
        (this.#choices.get(branch.path) ?? (this.#beginsUnfolded || this.#isSearching || children.length === 1));
      // The first key of a second branch must not fold the first.
      if (isOpen && children.length === 1) this.#choices.set(branch.path, true);
      this.#rows.push({ branch, isOpen, position: index + 1, siblings: children.length });
      if (isOpen) this.#addRows(branch);
    });
  }

  #rowElement({ branch, isOpen, position, siblings }, index) {
    const { hasChildren } = branch;
    // A folded branch with one key has space for that key's value.
    const sole = hasChildren && !isOpen && branch.keys === 1 ? branch.records().next().value : null;
    const record = sole ?? branch.record;
    const below = sole ? keyLabel(sole.key.slice(branch.path.length).slice(0, NAME_CHARACTERS)) : format.plural(branch.keys, "key");
    const isFresh = performance.now() - branch.changedMs < FRESH_MS && !isOpen;
    return html("div", {
      id: `key-row-${index}`, "data-row": index, role: "treeitem", class: isFresh ? "fresh" : "",
      "aria-level": branch.level, "aria-posinset": position, "aria-setsize": siblings,
      "aria-expanded": hasChildren && String(isOpen), "aria-selected": String(branch.path === this.selected),
    },
    html("span", { class: "twist", "aria-hidden": "true" }, "\u2003".repeat(branch.level - 1), html("span", {}, hasChildren && (isOpen ? "▾" : "▸"))),
    html("span", { class: "name" }, keyLabel(branch.name.slice(0, NAME_CHARACTERS))),
    html("span", { class: "count" }, hasChildren && below),
    html("samp", {}, record && valueLine(record)),
    html("span", { class: "age" }, record && format.ago(record.timestamp_ms)));
  }

  #selectedIndex() {
    return this.#rows.findIndex((row) => row.branch.path === this.selected);
  }

  /** @param {number} index */
  #scrollTo(index) {
    if (index < 0) return;
    const { scrollTop, clientHeight } = this.element;
    this.element.scrollTop = Math.min(index * ROW_PX, Math.max(scrollTop, (index + 1) * ROW_PX - clientHeight));
    this.draw();
  }

  /** @param {number} wanted @param {boolean} isOpened */
  #select(wanted, isOpened = false) {
    const index = Math.max(0, Math.min(wanted, this.#rows.length - 1));
    this.selected = this.#rows[index].branch.path;
    this.#scrollTo(index);
    this.#onSelect(isOpened);
  }

  #toggle({ branch, isOpen }) {
    if (!branch.hasChildren) return;
    this.#choices.set(branch.path, !isOpen);
    this.show();
  }

  /** @param {MouseEvent} event */
  #onPress({ target, button }) {
    const index = Number(target.closest("[data-row]")?.dataset.row);
    const row = this.#rows[index];
    if (!row || button !== 0) return;
    const togglesIt = !row.branch.record || target.closest(".twist");
    this.#select(index, !togglesIt);
    if (togglesIt) this.#toggle(row);
  }

  /** @param {KeyboardEvent} event */
  #onKey(event) {
    const index = this.#selectedIndex();
    const row = this.#rows[index];
    const page = Math.floor(this.element.clientHeight / ROW_PX) - 1;
    const toParent = () => row.branch.level > 1 && this.#select(this.#rows.findIndex((each) => each.branch === row.branch.parent));
    const action = {
      ArrowDown: () => this.#select(index + 1),
      ArrowUp: () => this.#select(index - 1),
      PageDown: () => this.#select(index + page),
      PageUp: () => this.#select(index - page),
      Home: () => this.#select(0),
      End: () => this.#select(Infinity),
      ArrowRight: () => (!row || row.isOpen ? this.#select(index + 1) : this.#toggle(row)),
      ArrowLeft: () => row && (row.isOpen ? this.#toggle(row) : toParent()),
      Enter: () => row && this.#toggle(row),
      " ": () => row && this.#toggle(row),
    }[event.key];
    if (!action || this.isEmpty || event.altKey || event.ctrlKey || event.metaKey) return;
    event.preventDefault();
    action();
  }
}
