// Leads from a stuck group to its record, and skips that record.

import { element, setHidden, setText } from "./dom.js";
import { cut } from "./format.js";
import { obstacle, previewEvery, previewReset, reasonOf, storeReset } from "./offsets.js";

/**
 * @typedef {{topic: string, partition: number, unreadOffset?: number}} Place
 * @typedef {{name: string, type?: string}} Group
 * @typedef {{consumers?: {name: string, group?: string}[]}} Model
 */

/**
 * The page's address for a group's oldest unread record in a partition. Undefined if it has none.
 * @param {Model} model @param {Group} group @param {Place | undefined} place
 */
export function recordAddress(model, group, place) {
  if (place?.unreadOffset === undefined) return undefined;
  const query = new URLSearchParams({ partition: String(place.partition), offset: String(place.unreadOffset) });
  // A share group would receive its finished records again, and the platform's consumers keep their own offsets.
  const isPlatform = model.consumers?.some((consumer) => (consumer.group ?? consumer.name) === group.name);
  if (group.type !== "share" && !isPlatform) query.set("group", group.name);
  return `#topic/${encodeURIComponent(place.topic)}?${query}`;
}

/**
 * The bar above a linked record. It shows what skipping would do, so its button needs no dialog.
 * @param {string} topic @param {URLSearchParams} query @param {() => boolean} mayAct
 * @returns {HTMLElement[]} nothing unless the address names a group
 */
export function makeSkip(topic, query, mayAct) {
  const group = query.get("group") ?? "";
  const [partition, offset] = ["partition", "offset"].map((name) => Number(query.get(name) ?? NaN));
  if (group === "" || !Number.isSafeInteger(partition) || !Number.isSafeInteger(offset)) return [];
  const reset = { topic, partition, to: "skip", offset };
  const name = cut(group, 100);
  const record = `offset ${offset} of ${cut(topic, 100)}-${partition}`;
  const text = element("p", { role: "status", tabindex: "-1" });
  const button = element("button", { type: "button", class: "primary danger", text: "Skip this record", hidden: true, onclick: skip });
  const bar = element("div", { class: "skip-bar" }, text, button);
  let isSkipping = false;
  /** @type {Promise<import("./offsets.js").Preview | string> | undefined} */
  let asking;

  /** @param {string} words @param {"none" | "blocked" | "ready"} action */
  function show(words, action) {
    setText(text, words);
    if (action !== "ready" && document.activeElement === button) text.focus();
    setHidden(button, action === "none");
    button.disabled = action !== "ready";
  }

  async function renew() {
    if (!bar.isConnected || isSkipping) return;
    const next = `The next record of group ${name} is at ${record}.`;
    asking = mayAct() ? previewReset(group, reset).catch(reasonOf) : undefined;
    const preview = await asking;
    if (isSkipping) return;
    if (preview === undefined) {
      show(`${next} To skip it, use streamsocial groups seek, or start the dashboard with --allow-actions.`, "none");
    } else if (typeof preview === "string") {
      show(`Cannot skip ${record}: ${preview}.`, "none");
    } else if (preview.isShareGroup) {
      show(next, "none");
    } else {
      const result = `Skipping it sets the offset of only this partition to ${preview.changes[0].after}.`;
      show(`${next} ${result} ${obstacle(preview)}`.trim(), preview.members.length > 0 ? "blocked" : "ready");
    }
    setTimeout(renew, previewEvery);
  }

  async function skip() {
    isSkipping = true;
    show("Skipping…", "blocked");
    await asking;
    try {
      await storeReset(group, reset);
      show(`Skipped: group ${name} continues after ${record}. Start its consumers again. To undo this, reset the partition to offset ${offset}.`, "none");
    } catch (error) {
      show(`Not skipped: ${reasonOf(error)}.`, "ready");
    }
  }

  setTimeout(renew);
  return [bar];
}
