// The mirrors of other clusters, one row each. The section is hidden if there are none.

import { byId, element, keep, setHidden, setPill, setText, tableHead, tableRow } from "./dom.js";
import { count, cut, dateAndClock, isKnown, span, unknown } from "./format.js";

/**
 * @typedef {object} Mirror
 * @property {string} name
 * @property {string} source
 * @property {string} state
 * @property {number} topics
 * @property {number} missingRecords
 * @property {string[]} troubles
 * @property {number} [lagMilliseconds]
 * @property {number} [completeUntil]
 */

const columns = [
  { name: "name", label: "Mirror", class: "name" },
  { name: "state", label: "State", width: 16 },
  { name: "topics", label: "Topics", class: "number", width: 8 },
  { name: "lag", label: "Behind", class: "number", width: 10, title: "What a promotion would lose" },
  { name: "missing", label: "Missing", class: "number", width: 10, title: "Records that the source is known to have" },
  { name: "complete", label: "Complete until", class: "number", width: 18 },
];

/** @type {Record<string, [string, string]>} */
const tones = {
  following: ["good", "healthy"],
  disconnected: ["warn", "degraded"],
  stopped: ["bad", "unavailable"],
};

/** @param {{mirrors?: Mirror[]}} model */
export function showMirrors(model) {
  const mirrors = (model.mirrors ?? []).slice(0, 50);
  setHidden(byId("mirrors"), mirrors.length === 0);
  if (mirrors.length === 0) return;
  if (!byId("mirrors-head")?.firstChild) tableHead(byId("mirrors-head"), columns);
  keep(byId("mirrors-rows"), mirrors, (/** @type {Mirror} */ one) => one.name, makeRow, showRow);
}

/** @param {Mirror} mirror */
function makeRow(mirror) {
  const row = tableRow(columns, "name");
  row.note = element("small");
  row.named.name.append(element("span", { text: cut(mirror.name, 64) }), " ", row.note);
  row.pill = element("span");
  row.named.state.append(row.pill);
  return row;
}

/**
 * @param {any} row
 * @param {Mirror} mirror
 */
function showRow(row, mirror) {
  const [tone, icon] = tones[mirror.state] ?? ["idle", "unknown"];
  const lag = mirror.lagMilliseconds ?? NaN;
  setPill(row.pill, tone, icon, mirror.state);
  setText(row.note, cut(mirror.troubles[0] ?? `of ${mirror.source}`, 200));
  setText(row.named.topics, mirror.state === "promoted" && mirror.topics === 0 ? unknown : count(mirror.topics));
  setText(row.named.lag, lag < 60_000 ? `${(lag / 1000).toFixed(1)} s` : span(lag));
  setText(row.named.missing, count(mirror.missingRecords));
  setText(row.named.complete, isKnown(mirror.completeUntil) ? dateAndClock(mirror.completeUntil) : unknown);
}
