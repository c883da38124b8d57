// What stands in place of a page that could not be refreshed.

import { html } from "./dom.js";
import * as format from "./format.js";
import { advice } from "./widgets.js";

const BAD_REQUEST = 400;
const REJECTIONS = { 403: "You need a permission", 404: "Not found" };
/** From a node's client port to its HTTP port, unless it has --http-listen. */
const HTTP_PORT_DISTANCE = 79;

/** The user corrects a wrong input on the page itself. @param {Error & {status?: number}} error */
export const hidesPage = (error) => error.status !== BAD_REQUEST;

/** @param {object} node as the API describes it */
function consoleLink({ node, address }) {
  const host = address.replace("tcp://", "").replace(/\d+$/, (port) => Number(port) + HTTP_PORT_DISTANCE);
  return html("li", {}, html("strong", {}, format.visible(node)), " ",
    html("a", { href: `${location.protocol}//${host}/${location.hash}` }, format.visible(host)));
}

/**
 * @param {Error & {status?: number}} error @param {?number} refreshedMs when the console last had a response
 * @param {object[]} otherNodes
 */
export function troubleCard(error, refreshedMs, otherNodes) {
  const message = html("p", {}, advice(error.message));
  if (!hidesPage(error)) return html("div", { class: "card health warn" }, message);
  const title = REJECTIONS[error.status];
  if (title) return html("div", { class: "card health warn rejection" }, html("h2", {}, title), message);
  return html("div", { class: "card health bad" }, html("h2", {}, "The present state is unknown"), message,
    html("p", { class: "hint" }, refreshedMs != null && `The last refresh was at ${format.clock(refreshedMs)}. `, "The console keeps trying."),
    otherNodes.length > 0 && [
      html("p", {}, "The other nodes serve the console too, by default at these addresses:"),
      html("ul", {}, otherNodes.map(consoleLink)),
    ]);
}
