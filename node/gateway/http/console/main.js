// Shows the page that the address names, and refreshes it while it is visible. A page never outlasts a failed refresh:
// it is hidden, or dimmed if it reads records by itself and says how far it has come.

import { currentPath } from "./address.js";
import { forgetCredentials, get, whenRefused } from "./api.js";
import { devicePage, devicesPage } from "./devices_page.js";
import { html, update } from "./dom.js";
import { groupPage, groupsPage } from "./group_pages.js";
import { History } from "./history.js";
import { keysPage } from "./keys_page.js";
import { linkPage, linksPage } from "./link_pages.js";
import { meshPage } from "./mesh_page.js";
import { keepRefreshing } from "./pacing.js";
import { plotPage } from "./plot_page.js";
import { recordsPage } from "./records_page.js";
import { retainedPage } from "./retained_page.js";
import { signInPage } from "./sign_in_page.js";
import { sitePage, sitesPage } from "./site_pages.js";
import { topicPage, topicsPage } from "./topic_pages.js";
import { transactionsPage } from "./transactions_page.js";
import { hidesPage, troubleCard } from "./trouble.js";
import { entriesPage, entryPage } from "./zmq_pages.js";

/** @typedef {{title: string, element: HTMLElement, refresh?: () => Promise<void>, close?: () => void}} Page */

/** The addresses of the other nodes rarely change. */
const NODES_REFRESH_MS = 30_000;

const main = document.querySelector("main");
const trouble = document.querySelector("#trouble");
const signOutButton = document.querySelector("#sign-out");

let history = new History();
/** @type {?object} */
let session = null;
/** @type {?Page} */
let page = null;
let others = { ms: -Infinity, nodes: [] };
/** @type {?number} */
let refreshedMs = null;

const isSignedOut = () => session.needs_user && !session.user;

/** @param {?Error} error null when the trouble is over */
function showTrouble(error) {
  trouble.hidden = !error;
  update(trouble, error && troubleCard(error, refreshedMs, others.nodes));
  if (!page) return;
  page.element.hidden = Boolean(error && page.refresh && hidesPage(error));
  page.element.classList.toggle("stale", Boolean(error && !page.refresh));
}

/** @param {string[]} path @returns {Page} */
function pageAt([section, name, part]) {
  if (isSignedOut()) return signInPage(beginSession);
  if (section === "topics" && part === "records") return recordsPage(session, name);
  if (section === "topics" && part === "keys") return keysPage(session, name);
  if (section === "topics" && part === "plot") return plotPage(name);
  if (section === "topics") return name ? topicPage(session, history, name) : topicsPage(session, history);
  if (section === "groups") return name ? groupPage(history, name) : groupsPage(history);
  if (section === "transactions") return transactionsPage();
  if (section === "devices") return name ? devicePage(session, name) : devicesPage();
  if (section === "retained") return retainedPage();
  if (section === "zmq") return name ? entryPage(name) : entriesPage();
  if (section === "links") return name ? linkPage(history, name) : linksPage(history);
  if (section === "sites") return name ? sitePage(session, name) : sitesPage(session);
  return meshPage(session, history);
}

async function findOtherNodes() {
  const { nodes } = await get(["cluster"]);
  others = { ms: performance.now(), nodes: nodes.filter((each) => each.node !== session.node) };
}

/** For a page without a refresh of its own, the request for the nodes shows that the node is there. @param {Page} shown */
async function refresh(shown) {
  if (shown.refresh && performance.now() - others.ms >= NODES_REFRESH_MS) findOtherNodes().catch(() => {});
  const error = await (shown.refresh ?? findOtherNodes)().then(() => null, (thrown) => thrown);
  if (!error) refreshedMs = Date.now();
  if (shown === page) showTrouble(error);
  history.forgetOld();
  return !error;
}

function showPage() {
  const path = currentPath();
  page?.close?.();
  const shown = (page = pageAt(path));
  document.title = `${page.title} · ${session.node} · Sedge`;
  for (const tab of document.querySelectorAll("header nav a")) {
    tab.setAttribute("aria-current", tab.hash === `#/${path[0] ?? ""}` ? "page" : "false");
  }
  showTrouble(null);
  main.replaceChildren(html("h1", {}, page.title), trouble, page.element);
  if (!isSignedOut()) keepRefreshing(() => refresh(shown), () => shown === page);
}

/** @param {object} begun */
function beginSession(begun) {
  session = begun;
  history = new History();
  others = { ms: -Infinity, nodes: [] };
  update(document.querySelector("#session"), session.user ? `${session.user} at ${session.node}` : `Node ${session.node}`);
  signOutButton.hidden = !session.user;
  showPage();
}

function signOut() {
  forgetCredentials();
  beginSession({ ...session, needs_user: true, user: null });
}

signOutButton.addEventListener("click", signOut);
whenRefused(() => session && !isSignedOut() && signOut());
window.addEventListener("hashchange", () => {
  if (!session) return;
  showPage();
  main.focus({ preventScroll: true });
  window.scrollTo(0, 0);
});
keepRefreshing(() => get(["session"]).then(beginSession, showTrouble), () => !session);
