// The list of MQTT clients.

import { get, MAX_LISTED } from "./api.js";
import { html, update } from "./dom.js";
import * as format from "./format.js";
import { badge, filteredList, listLimit, table } from "./widgets.js";

const MAX_NAMED_FILTERS = 4;

/** @param {object} client */
function filters({ subscriptions }) {
  const named = subscriptions.slice(0, MAX_NAMED_FILTERS).map((each) => format.visible(each.filter)).join(", ");
  const others = subscriptions.length - MAX_NAMED_FILTERS;
  return others > 0 ? `${named} and ${format.count(others)} more` : named;
}

const COLUMNS = [
  { title: "Client", cell: (each) => format.visible(each.id) },
  { title: "State", cell: (each) => badge(each.state === "connected" ? "good" : "plain", each.state) },
  { title: "User", cell: (each) => format.visible(each.user) },
  { title: "Node", optional: true, cell: (each) => format.visible(each.node) },
  { title: "Subscriptions", optional: true, cell: (each) => (each.expiry_s > 0 ? filters(each) : "clean session") },
  { title: "Backlog", numeric: true, cell: (each) => (each.expiry_s > 0 ? format.count(each.backlog) : "") },
];

/** @returns {import("./main.js").Page} */
export function devicesPage() {
  const list = filteredList("Filter by client", (each) => each.id, (rows, isFiltered) =>
    table("Devices", COLUMNS, rows, isFiltered ? "No client matches." : "No MQTT client has a session."));
  const notes = html("div");
  async function refresh() {
    const { clients, more } = await get(["mqtt", "clients"], { limit: MAX_LISTED });
    list.show(clients);
    update(notes,
      clients.length > 0 && html("p", { class: "hint" }, html("code", {}, "sedge mqtt client disconnect ID"), " closes a connection."),
      listLimit("devices", more));
  }
  return { title: "Devices", element: html("div", {}, list.element, notes), refresh };
}
