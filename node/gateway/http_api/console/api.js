// Calls the node's JSON API. The password stays in this module's memory: there is no cookie and nothing is stored.

const TIMEOUT_MS = 15_000;
let authorization = "";

export class ApiError extends Error {
  /** @param {number} status 0 if the node did not respond @param {string} message */
  constructor(status, message) {
    super(message);
    this.status = status;
  }
}

/** @param {string} user @param {string} password */
export function setCredentials(user, password) {
  const utf8 = new TextEncoder().encode(`${user}:${password}`);
  authorization = `Basic ${btoa(String.fromCharCode(...utf8))}`;
}

export function forgetCredentials() {
  authorization = "";
}

/** @param {string} url @param {AbortSignal} signal */
async function request(url, signal) {
  const headers = { "X-Requested-With": "sedge-console", ...(authorization && { Authorization: authorization }) };
  const response = await fetch(url, { headers, signal, cache: "no-store" });
  const isJson = response.headers.get("Content-Type")?.startsWith("application/json");
  const body = isJson ? await response.json() : {};
  if (response.ok) return body;
  throw new ApiError(response.status, body.message ?? `The node responded with status ${response.status}.`);
}

/**
 * @param {string[]} path
 * @param {Record<string, string | number>} query an empty value is left out
 * @param {{signal?: AbortSignal, waitMs?: number}} options `waitMs`: how long the node may hold the request
 * @returns {Promise<object>}
 */
export async function get(path, query = {}, { signal, waitMs = 0 } = {}) {
  const given = Object.entries(query).filter(([, value]) => value !== "");
  const url = `api/v1/${path.map(encodeURIComponent).join("/")}?${new URLSearchParams(given)}`;
  const attempt = new AbortController();
  const abort = () => attempt.abort();
  const timer = setTimeout(abort, TIMEOUT_MS + waitMs);
  signal?.addEventListener("abort", abort);
  try {
    return await request(url, attempt.signal);
  } catch (error) {
    throw error instanceof ApiError ? error : new ApiError(0, "The node does not respond.");
  } finally {
    clearTimeout(timer);
    signal?.removeEventListener("abort", abort);
  }
}

/** The console lists at most this many topics or groups. */
export const MAX_LISTED = 1000;

/**
 * The pages of "topics", "groups" or "transactions", joined.
 * @param {string} list @param {string} nameField @returns {Promise<{items: object[], more: boolean}>}
 */
export async function getList(list, nameField) {
  const items = [];
  for (;;) {
    const page = await get([list], { after: items.at(-1)?.[nameField] ?? "" });
    items.push(...page[list]);
    if (!page.more || page[list].length === 0 || items.length >= MAX_LISTED) return { items, more: page.more };
  }
}
