// The part of the URL after "#": a path that names the page, and a query that holds the state of its view.

import { queryText } from "./api.js";

/** @param {string[]} path @param {import("./api.js").Query} query */
export function address(path, query = {}) {
  const text = queryText(query).replaceAll("%2F", "/").replaceAll("%3A", ":");
  return `#/${path.map(encodeURIComponent).join("/")}${text && `?${text}`}`;
}

/** @returns {string[]} */
export function currentPath() {
  try {
    return location.hash.split("?")[0].split("/").slice(1).filter(Boolean).map(decodeURIComponent);
  } catch {
    return [];
  }
}

export const currentQuery = () => new URLSearchParams(location.hash.replace(/^[^?]*/, ""));

/**
 * Changes some parameters without showing the page anew.
 * @param {import("./api.js").Query} changes @param {{isStep?: boolean}} options `isStep`: the Back button undoes it
 * @returns {boolean} whether the address has changed
 */
export function setQuery(changes, { isStep = false } = {}) {
  const query = currentQuery();
  const kept = Object.fromEntries([...query.keys()].map((name) => [name, query.getAll(name)]));
  const wanted = address(currentPath(), { ...kept, ...changes });
  if (wanted === location.hash) return false;
  history[isStep ? "pushState" : "replaceState"](null, "", wanted);
  return true;
}
