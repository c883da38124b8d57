// Calls the node's JSON API. The password stays in this module's memory: there is no cookie and nothing is stored.

import { refreshNow } from "./pacing.js";

const TIMEOUT_MS = 15_000;
const UNAUTHORIZED = 401;
let authorization = "";
let onRefused = () => {};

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

/** @param {() => void} listener runs when the node refuses the present credentials, in response to any request */
export function whenRefused(listener) {
  onRefused = listener;
}

/** @typedef {Record<string, string | number | string[] | null>} Query an empty value is left out */
/** @typedef {{signal?: AbortSignal, waitMs?: number, method?: string, headers?: object, body?: BodyInit}} Options */

/** @param {Query} query */
export function queryText(query) {
  const pairs = Object.entries(query).flatMap(([name, values]) => [values].flat().map((value) => [name, value]));
  return String(new URLSearchParams(pairs.filter(([, value]) => value != null && value !== "")));
}

/** A browser resolves "." and ".." in a path, so the request would go to another route. @param {string} name */
export const fitsPath = (name) => !["", ".", ".."].includes(name);

/** @param {string[]} path @param {string} query */
function urlOf(path, query) {
  if (!path.every(fitsPath)) throw new ApiError(400, 'A browser cannot send the names "." and "..".');
  return `api/v1/${path.map(encodeURIComponent).join("/")}?${query}`;
}

/** @param {string} url @param {Options} options @returns {Promise<object | string>} */
async function exchange(url, { headers, ...options }) {
  const fields = { ...headers, "X-Requested-With": "sedge-console", ...(authorization && { Authorization: authorization }) };
  const response = await fetch(url, { ...options, headers: fields, cache: "no-store" });
  const isJson = response.headers.get("Content-Type")?.startsWith("application/json");
  const body = await (isJson ? response.json() : response.text());
  if (response.ok) return body;
  if (response.status === UNAUTHORIZED && (fields.Authorization ?? "") === authorization) onRefused();
  throw new ApiError(response.status, body.message ?? `The node responded with status ${response.status}.`);
}

/** @param {string} url @param {Options} options `waitMs`: how long the node may hold the request */
async function request(url, { signal, waitMs = 0, ...options } = {}) {
  const attempt = new AbortController();
  const abort = () => attempt.abort();
  const timer = setTimeout(abort, TIMEOUT_MS + waitMs);
  signal?.addEventListener("abort", abort);
  if (signal?.aborted) abort();
  try {
    return await exchange(url, { ...options, signal: attempt.signal });
  } catch (error) {
    const outcome = options.method ? " It may or may not have made the change." : "";
    throw error instanceof ApiError ? error : new ApiError(0, `The node does not respond.${outcome}`);
  } finally {
    clearTimeout(timer);
    signal?.removeEventListener("abort", abort);
  }
}

/** @param {string[]} path @param {Query | string} query a string is sent as it is @param {Options} options */
export async function get(path, query = {}, options = {}) {
  return request(urlOf(path, typeof query === "string" ? query : queryText(query)), options);
}

/** @param {string} method @param {string[]} path @param {Options & {query?: Query}} options */
export async function change(method, path, { query = {}, ...options }) {
  return request(urlOf(path, queryText(query)), { ...options, method }).finally(refreshNow);
}

/** @returns {Promise<Map<string, number>>} this node's metrics that have no labels */
export async function getMetrics() {
  const lines = (await request("metrics")).matchAll(/^(\w+) (\S+)$/gm);
  return new Map([...lines].map(([, name, value]) => [name, Number(value)]));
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

/** The node sends zeros for a partition that it could not describe. They become null. @param {object} topic */
function withUnknowns(topic) {
  const isDescribed = Object.keys(topic.config).length > 0;
  const unknown = { start: null, end: null, high_watermark: null, bytes: null };
  return { ...topic, partitions: topic.partitions.map((each) => (isDescribed && each.leader ? each : { ...each, ...unknown })) };
}

/** @param {string} name */
export const getTopic = async (name) => withUnknowns(await get(["topics", name]));

export async function getTopics() {
  const { items, more } = await getList("topics", "topic");
  return { items: items.map(withUnknowns), more };
}
