// The selected key: its last record, links to its history, and the controls that the user may use.

import { address } from "./address.js";
import { html, update } from "./dom.js";
import { filterFor } from "./filter_fields.js";
import * as format from "./format.js";
import { BINARY } from "./key_tree.js";
import { keyLabel } from "./key_tree_view.js";
import { headers } from "./record_list.js";
import { numericFields } from "./value_tree.js";
import { ValueView } from "./value_view.js";
import { actionButton, onActions } from "./widgets.js";
import { deleteKey, editValue, isEditable, publishRecord } from "./write_dialogs.js";

const MAX_PLOT_LINKS = 12;
const HOUR_MS = 3_600_000;

/** The shortest usual range that has the record well inside. @param {object} record */
function rangeWith({ timestamp_ms }) {
  const hours = (Date.now() - timestamp_ms) / HOUR_MS;
  return [[0.5, "-1h"], [12, "-24h"], [84, "-7d"], [360, "-30d"]].find(([most]) => hours < most)?.[1];
}

/** For a record from MQTT. Without stamp_writer, any writer may have set the header. @param {object} topic @param {object} record */
function deviceLink({ config }, { key, headers: { "mqtt.qos": qos, "sedge.writer": stamp } }) {
  const writer = config.stamp_writer === "true" && stamp !== "anonymous" ? stamp : null;
  return qos != null && html("a", { href: address(["devices"], { key, writer }) }, "Device");
}

export class KeyPanel {
  #head = html("div");
  #value = new ValueView({ isUnfolded: true });
  #headers = html("div");
  #foot = html("div");
  #outcome = html("p", { role: "status", class: "hint" });
  element = html("section", { class: "card key-panel", "aria-label": "The selected key" },
    this.#head, this.#value.element, this.#headers, this.#foot, this.#outcome);
  #shown = {};

  constructor() {
    const onDone = (outcome) => update(this.#outcome, outcome);
    onActions(this.#foot, {
      edit: () => editValue(this.#shown.topic, this.#shown.record, onDone),
      delete: () => deleteKey(this.#shown.topic, this.#shown.record, onDone),
      publish: () => publishRecord(this.#shown.topic.topic, this.#shown.rights, this.#shown.record, onDone),
    });
  }

  /**
   * @param {object} topic @param {import("./permissions.js").Rights} rights @param {?string} path
   * @param {import("./key_tree.js").Branch | undefined} branch
   */
  show(topic, rights, path, branch) {
    const record = branch?.record;
    if (path !== this.#shown.path) update(this.#outcome);
    if (record && record !== this.#shown.record) {
      this.#value.show(record);
      update(this.#headers, headers(record));
    }
    this.#shown = { topic, rights, path, record };
    this.#value.element.hidden = this.#headers.hidden = !record;
    if (path == null) {
      update(this.#head, html("p", { class: "hint" }, "Choose a key to see its value. The arrow keys move through the tree."));
      return update(this.#foot);
    }
    const facts = record
      ? `${format.zonedTime(record.timestamp_ms)} · partition ${record.partition}, offset ${record.offset}`
      : branch ? `${format.plural(branch.keys, "key")} below` : "This key has no value in the list.";
    update(this.#head, html("h2", { class: "key" }, keyLabel(path)), html("p", { class: "hint" }, facts));
    update(this.#foot, !path.startsWith(BINARY) && path !== "" && [this.#links(branch), record && this.#buttons()]);
  }

  /** @param {import("./key_tree.js").Branch | undefined} branch */
  #links(branch) {
    const { topic, path, record } = this.#shown;
    const key = filterFor(path) + (branch && !record ? "/#" : "");
    const to = (part, query, label) => html("a", { href: address(["topics", topic.topic, part], { key, ...query }) }, label);
    const model = record ?? branch?.records().next().value;
    const fields = model ? numericFields(model, MAX_PLOT_LINKS) : [];
    return html("p", { class: "links" }, to("records", {}, "History"), record && deviceLink(topic, record),
      fields.map((field) => to("plot", { field: field || ".", from: rangeWith(model) }, `Plot ${format.visible(field.slice(0, 60))}`.trim())));
  }

  #buttons() {
    const { topic, rights, record } = this.#shown;
    return rights.mayWrite(record.key) && html("div", { class: "controls" }, isEditable(topic, record)
      ? [actionButton("edit", "Edit the value"), actionButton("delete", "Delete the key")]
      : actionButton("publish", "Publish to this key"));
  }
}
