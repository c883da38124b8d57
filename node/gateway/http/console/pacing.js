// When the console asks the node again.

const REFRESH_MS = 2000;
/** A pause is at least this many times as long as the request took, which spares slow links and large meshes. */
export const REST_FACTOR = 3;

let endPause = () => {};

/** @param {number} ms */
export const pause = (ms) => new Promise((resolve) => setTimeout(resolve, ms));

export async function whenVisible() {
  if (document.hidden) await new Promise((resolve) => document.addEventListener("visibilitychange", resolve, { once: true }));
}

/** For when the page is known to be out of date. A refresh that is under way is followed by another. */
export const refreshNow = () => endPause();

/**
 * Refreshes while the console is visible, one call at a time.
 * @param {() => Promise<boolean>} refresh false if it has failed @param {() => boolean} isWanted
 */
export async function keepRefreshing(refresh, isWanted) {
  for (await whenVisible(); isWanted(); await whenVisible()) {
    const outdated = new Promise((resolve) => (endPause = resolve));
    const began = performance.now();
    const restMs = (await refresh()) ? REST_FACTOR * (performance.now() - began) : 0;
    await Promise.race([outdated, pause(Math.max(REFRESH_MS, restMs))]);
  }
}
