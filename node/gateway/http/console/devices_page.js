// The list of MQTT clients, and the page of one client.

import { address, currentQuery } from "./address.js";
import { change, get, MAX_LISTED } from "./api.js";
import { html, update } from "./dom.js";
import * as format from "./format.js";
import { refreshNow } from "./pacing.js";
import { isAdmin } from "./permissions.js";
import {
  actionButton, badge, confirmDialog, factList, link, listLimit, onActions, searchBox, searchedText, table, tally,
} from "./widgets.js";

const TONES = { connected: "good", absent: "warn", departed: "plain" };
const MAX_NAMED_FILTERS = 4;
/** Of a key, so many levels are taken for names. */
const MAX_LEVELS = 16;

/** @param {object} client */
function filters({ subscriptions }) {
  const named = subscriptions.slice(0, MAX_NAMED_FILTERS).map((each) => format.visible(each.filter)).join(", ");
  const others = subscriptions.length - MAX_NAMED_FILTERS;
  return others > 0 ? `${named} and ${format.count(others)} more` : named;
}

/** @param {object} client */
const stateBadge = ({ state }) => badge(TONES[state] ?? "plain", state);

/** @param {object} client */
const isConnected = ({ state }) => state === "connected";

/** Only a stored session has known subscriptions and a backlog. @param {object} client */
const isStored = ({ state, expiry_s }) => state !== "departed" && expiry_s > 0;

/** @param {object} client */
const backlog = (client) => (isStored(client) ? `${format.count(client.backlog)}${client.backlog_is_exact ? "" : "+"}` : "–");

/** @param {object} client */
function lastChange(client) {
  if (isConnected(client)) return format.ago(client.connected_ms);
  return [format.ago(client.disconnected_ms), " ", html("div", { class: "hint" }, format.visible(client.disconnect_reason))];
}

const COLUMNS = [
  { title: "Client", cell: (each) => link("devices", each.id) },
  { title: "State", cell: stateBadge },
  { title: "Since", cell: lastChange },
  { title: "User", optional: true, cell: (each) => format.text(each.user) },
  { title: "Address", optional: true, cell: (each) => format.text(each.address) },
  { title: "Node", optional: true, cell: (each) => format.text(each.node) },
  { title: "Subscriptions", optional: true, cell: (each) => (isStored(each) ? filters(each) : isConnected(each) ? "clean session" : "–") },
  { title: "Backlog", numeric: true, optional: true, cell: backlog },
];

/** How the devices of the URL's `key` are found. A record never has its client's id, and only a stamp names its user. */
function keySearch() {
  const [key, writer] = ["key", "writer"].map((name) => currentQuery().get(name));
  if (key == null) return null;
  const [shownKey, all] = [html("strong", {}, format.visible(key)), html("a", { href: address(["devices"]) }, "Show all devices")];
  if (writer) return { query: { user: writer }, text: ["The user ", html("strong", {}, format.visible(writer)), " wrote ", shownKey, ". These are its devices. ", all] };
  const names = [key, ...key.split("/").slice(0, MAX_LEVELS)];
  return {
    query: { id: names, user: names },
    text: ["These devices have a client id or a user that ", shownKey, " names. A topic with ", html("code", {}, "stamp_writer=true"),
      " tells for certain which user wrote a record. ", all],
  };
}

/** @returns {import("./main.js").Page} */
export function devicesPage() {
  const [head, list, ofKey] = [html("div"), html("div"), keySearch()];
  async function refresh() {
    const find = searchedText();
    const { clients, more } = await get(["mqtt", "clients"], { limit: MAX_LISTED, find, ...ofKey?.query });
    update(head, tally(TONES, clients));
    update(list,
      table("Devices", COLUMNS, clients, find || ofKey ? "No client matches." : "The mesh knows no MQTT client."),
      clients.length > 0 && html("p", { class: "hint" }, "An absent device has a stored session, and a departed one has none."),
      listLimit("devices", more));
  }
  const element = html("div", {}, ofKey && html("p", { class: "of-key" }, ofKey.text), head,
    searchBox("Filter by client, state, user or address", refreshNow), list);
  return { title: "Devices", element, refresh };
}

const NEVER_EXPIRES_S = 0xffff_ffff;

/** @param {object} client */
function sessionTerms({ state, expiry_s }) {
  if (state === "departed") return "none";
  if (expiry_s === 0) return "ends with the connection";
  return expiry_s === NEVER_EXPIRES_S ? "never expires" : `expires after ${format.duration(expiry_s * 1000)} offline`;
}

/** @param {object} client */
const facts = (client) => [
  ["State", stateBadge(client)],
  ["Last connect", format.moment(client.connected_ms)],
  ["Last disconnect", format.moment(client.disconnected_ms)],
  ["Reason for it", format.text(client.disconnect_reason)],
  ["Address", format.text(client.address)],
  ["User", format.text(client.user)],
  ["Node", format.text(client.node)],
  ["Session", sessionTerms(client)],
  ["Will", client.has_will ? "yes" : "no"],
  ["Backlog", backlog(client)],
];

const SUBSCRIPTION_COLUMNS = [
  { title: "Filter", cell: (each) => format.visible(each.filter) },
  { title: "QoS", numeric: true, cell: (each) => each.qos },
];

/** @param {object} session @param {string} id @returns {import("./main.js").Page} */
export function devicePage(session, id) {
  const [element, path, name] = [html("div"), ["mqtt", "clients", id], format.visible(id)];
  async function refresh() {
    const client = await get(path);
    update(element,
      factList(facts(client)),
      isAdmin(session) && html("div", { class: "controls" }, actionButton("disconnect", "Disconnect", { hidden: !isConnected(client) }),
        actionButton("delete", client.state === "departed" ? "Forget" : "Delete the session")),
      isStored(client) && [html("h2", {}, "Subscriptions"), table("Subscriptions", SUBSCRIPTION_COLUMNS, client.subscriptions, "There are none.")]);
  }
  onActions(element, {
    disconnect: () => confirmDialog(`Disconnect ${name}?`, "The node publishes the device's will. The device may connect again.",
      "Disconnect", () => change("POST", [...path, "disconnect"], {})),
    delete: () => confirmDialog(`Delete ${name}?`, "If the device has a session, it loses its connection, its subscriptions and its backlog.",
      "Delete", () => change("DELETE", path, {}).then(() => location.assign(address(["devices"])))),
  });
  return { title: `Device ${name}`, element, refresh };
}
