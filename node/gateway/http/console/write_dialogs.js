// The forms that change something: a new record, a key's value, a retained message, a topic, and a topic's setting.

import { address } from "./address.js";
import { change, fitsPath, get } from "./api.js";
import { html } from "./dom.js";
import { filterFor } from "./filter_fields.js";
import * as format from "./format.js";
import { base64Of, bytesOf } from "./msgpack.js";
import { parseJson } from "./value_tree.js";
import { ValueView } from "./value_view.js";
import { confirmDialog, field, openDialog, textInput } from "./widgets.js";

const NOT_FOUND = 404;
const PRECONDITION_FAILED = 412;
const RETAIN = "mqtt.retain";

/** @param {...import("./dom.js").Content} content */
const hint = (...content) => html("p", { class: "hint" }, content);

/** The inputs for a value. */
class ValueFields {
  #text = html("textarea", { name: "value", rows: 8, spellcheck: "false", autocapitalize: "off" });
  #encoding = html("select", { name: "encoding" },
    html("option", { value: "text" }, "Text or JSON"), html("option", { value: "base64" }, "Bytes in base64"));
  element = [field("Value", this.#text), field("The value is", this.#encoding)];
  #usesCrlf;
  #doubted = null;

  /** @param {object} record to begin with */
  constructor({ value, value_base64 }) {
    // A text area turns every line end into LF.
    this.#usesCrlf = value != null && value.includes("\r\n") && !/\r(?!\n)|(?<!\r)\n/.test(value);
    const base64 = value?.includes("\r") && !this.#usesCrlf ? base64Of(new TextEncoder().encode(value)) : value_base64;
    this.#text.value = base64 ?? value ?? "";
    this.#encoding.value = base64 == null ? "text" : "base64";
  }

  /** Throws once for a text that looks like JSON with a mistake, which a device may not survive. */
  bytes() {
    const text = this.#text.value;
    if (this.#encoding.value === "base64") {
      try {
        return bytesOf(text);
      } catch {
        throw new Error("The value is not base64.");
      }
    }
    if (/^\s*[{[]/.test(text) && !parseJson(text) && text !== this.#doubted) {
      this.#doubted = text;
      throw new Error("The value looks like JSON, but is not valid. Correct it, or send it again to store it as it is.");
    }
    return new TextEncoder().encode(this.#usesCrlf ? text.replaceAll("\n", "\r\n") : text);
  }
}

/** @param {string} text */
function headerLines(text) {
  const lines = text.split("\n").filter((line) => line.trim() !== "");
  const wrong = lines.find((line) => line.indexOf("=") < 1);
  if (wrong) throw new Error(`The header "${wrong}" is not NAME=VALUE.`);
  return lines.map((line) => ({ name: line.slice(0, line.indexOf("=")), value: line.slice(line.indexOf("=") + 1) }));
}

/** @param {object} response to a write */
const placeOf = ({ records: [{ partition, offset }] }) => `partition ${partition}, offset ${offset}`;

/**
 * Whether a write to this key must be retained, or else new MQTT subscribers would go on getting the former value.
 * @param {string} topic @param {?string} key @param {object} last the key's last record, if it is known
 */
async function isRetained(topic, key, last) {
  if (!key) return false;
  if (last?.key === key && last.headers[RETAIN] === "1") return true;
  if (filterFor(key) !== key) return false;
  const { messages } = await get(["mqtt", "retained"], { filter: key }).catch((error) => {
    if (![400, 403, NOT_FOUND].includes(error.status)) throw error;
    return { messages: [] }; // the key is no MQTT topic, or none that the user may read
  });
  return messages.some((each) => each.topic === topic);
}

/** @param {boolean} retains @param {Uint8Array} [value] */
const retainedOutcome = (retains, value) => (retains ? ` The retained message is ${value?.length > 0 ? "replaced" : "cleared"}.` : "");

/**
 * @param {string} topic @param {import("./permissions.js").Rights} rights @param {object} model a record to begin with, or {}
 * @param {(outcome: string) => void} onDone
 */
export function publishRecord(topic, { writableKeys }, model, onDone) {
  const key = textInput({ name: "record-key", value: model.key, placeholder: writableKeys.length > 0 ? "" : "none" });
  const value = new ValueFields(model);
  const headers = html("textarea", { name: "headers", rows: 2, placeholder: "NAME=VALUE, one on each line", spellcheck: "false" });
  openDialog(`Publish to ${topic}`, [
    field("Key", key), writableKeys.length > 0 && hint("You may write these keys: ", format.visible(writableKeys.join(", "))),
    value.element, field("Headers", headers),
    hint("If the key has a retained MQTT message, the value replaces it, unless you give the header ", html("code", {}, `${RETAIN}=0`), "."),
  ], "Publish", async () => {
    const [list, bytes] = [headerLines(headers.value), value.bytes()];
    const retains = !list.some((each) => each.name === RETAIN) && await isRetained(topic, key.value, model);
    if (retains) list.push({ name: RETAIN, value: "1" });
    const record = { key: key.value || null, header_list: list, value_base64: base64Of(bytes) };
    const stored = await change("POST", ["topics", topic, "records"], { query: { input: "json" }, body: JSON.stringify(record) });
    onDone(`Published at ${placeOf(stored)}.${retainedOutcome(retains, bytes)}`);
  });
}

/** @param {object} topic @param {object} record */
export const isEditable = (topic, { key }) => Boolean(topic.config.cleanup?.includes("compact")) && key != null && fitsPath(key);

/** Changes a key only if it still has the value that the user has seen. */
class KeyChange {
  element;
  #path;
  #seen;

  /** @param {object} topic @param {object} record */
  constructor(topic, record) {
    this.#path = ["topics", topic.topic, "keys", record.key];
    this.#seen = record;
    this.element = html("div", { class: "present" },
      topic.config.partitions_fixed !== "true" &&
        hint("First set partitions_fixed=true on the topic's page. Without it the node cannot rule out that you overwrite someone else's change, and refuses."));
  }

  /** @param {"PUT" | "DELETE"} method @param {Uint8Array} [body] @returns {Promise<string>} the end of a sentence that tells of it */
  async send(method, body) {
    const condition = this.#seen ? { "If-Match": `"${this.#seen.offset}"` } : { "If-None-Match": "*" };
    const retains = await isRetained(this.#path[1], this.#path[3], this.#seen);
    try {
      const stored = await change(method, this.#path, { query: { retain: retains ? "true" : null }, body, headers: condition });
      return `at ${placeOf(stored)}.${retainedOutcome(retains, body)}`;
    } catch (error) {
      if (error.status !== PRECONDITION_FAILED) throw error;
    }
    this.#seen = await get(this.#path, { format: "json" }).catch((error) => {
      if (error.status !== NOT_FOUND) throw new Error(`Someone else has changed this key, so your change was not made. ${error.message}`);
    });
    this.element.replaceChildren(...(this.#seen
      ? [hint(`Its value since ${format.zonedTime(this.#seen.timestamp_ms)}:`), new ValueView({ isUnfolded: true }).show(this.#seen)] : []));
    throw new Error(`Someone else has ${this.#seen ? "changed" : "deleted"} this key meanwhile, so your change was not made. ` +
      "Send it again to overrule theirs, or cancel.");
  }
}

/** @param {object} topic @param {object} record @param {(outcome: string) => void} onDone */
export function editValue(topic, record, onDone) {
  const value = new ValueFields(record);
  const key = new KeyChange(topic, record);
  const hasHeaders = Object.keys(record.headers).some((name) => name !== "sedge.writer" && name !== RETAIN);
  openDialog(`Edit ${format.visible(record.key)}`,
    [value.element, hasHeaders && hint("The new value will not have the headers of the present one."), key.element],
    "Save", async () => onDone(`Saved ${await key.send("PUT", value.bytes())}`));
}

/** @param {object} topic @param {object} record @param {(outcome: string) => void} onDone */
export function deleteKey(topic, record, onDone) {
  const key = new KeyChange(topic, record);
  openDialog(`Delete ${format.visible(record.key)}?`,
    [html("p", {}, "Readers get a tombstone, and compaction removes the key's values."), key.element],
    "Delete", async () => onDone(`Deleted ${await key.send("DELETE")}`));
  document.querySelector("dialog .controls [type=button]").focus();
}

/** @param {object} message to begin with, or {} @param {(outcome: string) => void} onDone */
export function setRetained(message, onDone) {
  const name = textInput({ name: "mqtt-topic", value: message.mqtt_topic, required: true });
  const value = new ValueFields(message);
  openDialog("Set a retained message",
    [field("MQTT topic", name), value.element, hint("Subscribers get it at once, and each new subscriber gets it first. An empty value clears it.")],
    "Publish", async () => {
      const body = value.bytes();
      await change("PUT", ["mqtt", "retained"], { query: { mqtt_topic: name.value }, body });
      onDone(`${body.length > 0 ? "Published to" : "Cleared"} ${format.visible(name.value)}.`);
    });
}

/** @param {string} name @param {(outcome: string) => void} onDone */
export function clearRetained(name, onDone) {
  confirmDialog(`Clear ${format.visible(name)}?`, "Its subscribers get an empty message.", "Clear", async () => {
    await change("DELETE", ["mqtt", "retained"], { query: { mqtt_topic: name } });
    onDone(`Cleared ${format.visible(name)}.`);
  });
}

export function createTopic() {
  const name = textInput({ name: "topic", required: true });
  const partitions = html("input", { name: "partitions", type: "number", min: 1, value: 1, required: true });
  const replicas = html("input", { name: "replicas", type: "number", min: 1, placeholder: "auto" });
  const retention = textInput({ name: "retention", placeholder: "the default, or such as 30d" });
  const compacts = html("input", { name: "compact", type: "checkbox" });
  openDialog("Create a topic", [
    field("Name", name), html("div", { class: "controls" }, field("Partitions", partitions), field("Replicas", replicas)),
    field("Keep records for", retention), html("label", { class: "switch" }, compacts, "Keep only the last value of each key"),
  ], "Create", async () => {
    const [topic, kept] = [name.value.trim(), retention.value.trim()];
    const cleanup = kept ? "compact,delete" : "compact";
    const config = { ...(kept && { retention: kept }), ...(compacts.checked && { cleanup, partitions_fixed: "true" }) };
    const body = JSON.stringify({ topic, partitions: partitions.value, replicas: replicas.value || undefined, config });
    await change("POST", ["topics"], { body });
    location.assign(address(["topics", topic]));
  });
}

/** @param {object} topic @param {string | undefined} name */
export function editTopicSetting(topic, name) {
  const key = textInput({ name: "setting", value: name, required: true, placeholder: "such as partitions_fixed" });
  const value = textInput({ name: "value", value: topic.config[name], required: true });
  openDialog(`Set ${name ?? "a key"} of ${topic.topic}`, [
    !name && field("Key", key), field("Value", value),
    (!name || /retention|cleanup/.test(name)) && hint("A lower retention or another cleanup can delete records for good."),
  ], "Save", async () => {
    const body = JSON.stringify({ config: { [key.value.trim()]: value.value.trim() } });
    await change("PATCH", ["topics", topic.topic], { body });
  });
}
