// Lists that the gateway sends in pages.

import { ask, query } from "./api.js";
import { count, make, say } from "./dom.js";

const PAGE = 50;
/** For one search or click. Otherwise a typo would read all history. */
const MOST_REQUESTS = 20;

/** A line that says how old the results are. Hidden while they are up to date. Screen readers read it once. */
function old() {
  const note = make("p", { class: "behind", hidden: true });
  note.tell = (/** @type {number | null} */ behind) => {
    const seconds = Math.round((behind ?? 0) / 1000);
    const isFresh = behind !== null && seconds < 3;
    note.textContent = behind === null ? "Results are not ready yet." : `These results are ${count(seconds, "second")} old. They will update by themselves.`;
    if (note.hidden && !isFresh) say(note.textContent);
    note.hidden = isFresh;
  };
  return note;
}

/**
 * A list, the newest first, with a button for older items. `refresh` updates everything that is shown.
 *
 * @template Item
 * @param {object} given
 * @param {string} given.path
 * @param {Record<string, unknown>} [given.parameters]
 * @param {(answer: any) => Item[] | Promise<Item[]>} given.items finds the items in an answer
 * @param {(item: Item) => unknown} given.key
 * @param {HTMLElement} given.list
 * @param {(list: HTMLElement, items: Item[]) => void} given.draw
 * @param {unknown} given.empty what to show without items
 * @param {string} [given.older] the words on the button
 * @param {(item: Item) => boolean} [given.waits] whether a new item waits behind a button, so that the list stays still
 * @param {boolean} [given.isRanked] whether the gateway's order changes all the time. The shown items then keep theirs
 */
export function paged({ path, parameters = {}, items, key, list, draw, empty, older = "Show more", waits, isRanked }) {
  const nothing = make("p", { class: "empty", hidden: true }, empty);
  const loading = make("p", { class: "loading" }, "Loading…");
  const behind = old();
  const more = make("button", { type: "button", class: "wide", hidden: true, onclick: () => fill(shown.length + 1) }, older);
  const news = make("button", { type: "button", class: "wide primary", hidden: true, onclick: () => load(undefined, true) });
  /** @type {Item[]} */
  let shown = [];
  /** @type {string | null | undefined} */
  let next;
  /** The keys of all items that were ever shown, in that order. One that returns, as after an unmute, is not new. */
  const seen = new Set();

  function redraw() {
    draw(list, shown);
    for (const item of shown) seen.add(key(item));
    loading.hidden = true;
    nothing.hidden = shown.length > 0 || Boolean(next);
    more.hidden = !next;
  }

  async function loadOlder() {
    const page = await ask(query(path, { ...parameters, before: next }));
    const known = new Set(shown.map(key));
    shown = [...shown, ...(await items(page)).filter((item) => !known.has(key(item)))];
    next = page.next;
    redraw();
  }

  /** Follows the cursor until so many items are shown, or the user has left. A page may be empty without being the last. */
  async function fill(wanted = PAGE) {
    try {
      for (let left = MOST_REQUESTS; left && next && shown.length < wanted && list.isConnected; left--) {
        loading.hidden = false;
        await loadOlder();
      }
    } finally {
      loading.hidden = true;
    }
  }

  /** Reads from the start until the last item that is shown, unless too many new ones stand before it. */
  async function read(/** @type {string | undefined} */ after) {
    /** @type {Item[]} */
    const fresh = [];
    const limit = shown.length ? Math.min(200, shown.length + PAGE) : undefined;
    /** @type {string | undefined} */
    let before;
    for (;;) {
      const page = await ask(query(path, { after, ...parameters, limit, before }));
      behind.tell(page.behind_ms);
      fresh.push(...(await items(page)));
      before = page.next;
      const isEnough = !limit || fresh.length >= shown.length + PAGE || fresh.some((item) => key(item) === key(shown[shown.length - 1]));
      if (!before || isEnough) return { fresh, before };
    }
  }

  /** Updates the items of a ranked list, and removes those that it no longer has. Such a list is short. */
  async function renew(/** @type {string} */ after) {
    /** @type {Map<unknown, Item>} */
    const fresh = new Map();
    /** @type {string | undefined} */
    let before;
    do {
      const page = await ask(query(path, { after, ...parameters, limit: before ? 200 : 2 * PAGE, before }));
      behind.tell(page.behind_ms);
      for (const item of await items(page)) fresh.set(key(item), item);
      before = page.next;
    } while (before && !shown.every((item) => fresh.has(key(item))));
    shown = [...seen].flatMap((name) => fresh.get(name) ?? []);
    redraw();
  }

  async function load(/** @type {string | undefined} */ after, showsAll = false) {
    const { fresh, before } = await read(after);
    // An empty first page must not rewind the cursor of a list that is still empty.
    if (before && next !== undefined && !fresh.length && !shown.length) return;
    const places = new Map(shown.map((item, place) => [key(item), place]));
    const known = fresh.flatMap((item, place) => (places.has(key(item)) ? [place] : []));
    const added = fresh.slice(0, known[0]);
    const isHeld = !showsAll && waits !== undefined && added.length > 0 && added.every((item) => waits(item) && !seen.has(key(item))) && (known.length > 0 || Boolean(before && shown.length));
    news.hidden = !isHeld;
    news.textContent = known.length ? `Show ${count(added.length, "new post")}` : "Show new posts";
    if (known.length && next) {
      // Items beyond those that were read again stay as they are, and so does the position of the next page.
      const last = known[known.length - 1];
      const again = fresh.slice(isHeld ? known[0] : 0, last + 1);
      const keys = new Set(again.map(key));
      const wasDeleted = last < fresh.length - 1 || !before;
      const rest = wasDeleted ? [] : shown.slice((places.get(key(fresh[last])) ?? 0) + 1);
      shown = [...again, ...rest.filter((item) => !keys.has(key(item)))];
    } else if (known.length || !isHeld) {
      shown = fresh.slice(isHeld ? known[0] : 0);
      next = before;
    }
    redraw();
  }

  return { elements: [behind, news, list, loading, nothing, more], refresh: (/** @type {string} */ after) => (isRanked && shown.length ? renew(after) : load(after)), fill, count: () => shown.length, hasMore: () => Boolean(next) };
}
