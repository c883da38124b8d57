// MQTT's retained messages.

import { currentQuery, setQuery } from "./address.js";
import { get, MAX_LISTED } from "./api.js";
import { html, update } from "./dom.js";
import * as format from "./format.js";
import { refreshNow } from "./pacing.js";
import { valueLine } from "./value_view.js";
import { actionButton, button, controls, field, notice, onActions, table, textInput } from "./widgets.js";
import { clearRetained, setRetained } from "./write_dialogs.js";

/** @param {string} action @param {string} label @param {object} message */
const rowButton = (action, label, { mqtt_topic: name }) => actionButton(action, label, { "data-name": name, "aria-label": `${label} ${name}` });

const COLUMNS = [
  { title: "MQTT topic", cell: (each) => format.visible(each.mqtt_topic) },
  { title: "Value", cell: (each) => html("samp", {}, valueLine(each)) },
  { title: "Published", optional: true, cell: (each) => format.time(each.timestamp_ms) },
  { title: "Change", cell: (each) => [rowButton("edit", "Edit", each), " ", rowButton("clear", "Clear", each)] },
];

/** @returns {import("./main.js").Page} */
export function retainedPage() {
  const filter = textInput({ name: "filter", value: currentQuery().get("filter"), placeholder: "#" });
  const outcome = html("p", { role: "status" });
  const list = html("div");
  let shown = [];
  async function refresh() {
    const { messages, more } = await get(["mqtt", "retained"], { filter: currentQuery().get("filter"), limit: MAX_LISTED })
      .catch((error) => {
        update(list); // it may be that of another filter
        throw error;
      });
    shown = messages;
    update(list, table("Retained messages", COLUMNS, messages, "No retained message matches."),
      more && notice("There are more retained messages. A narrower filter shows them."));
  }
  const tell = (text) => update(outcome, text);
  onActions(list, {
    edit: ({ name }) => setRetained(shown.find((each) => each.mqtt_topic === name), tell),
    clear: ({ name }) => clearRetained(name, tell),
  });
  function applyFilter() {
    setQuery({ filter: filter.value });
    tell("");
    refreshNow();
  }
  const form = controls(applyFilter, field("MQTT topic filter", filter), html("button", {}, "Show"),
    button("Set a message", () => setRetained({}, tell), { name: "set" }));
  return { title: "Retained messages", element: html("div", {}, form, outcome, list), refresh };
}
