// What becomes of the records of share groups, one row for each group. The section is hidden if there are none.

import { byId, keep, setHidden, setText, tableHead, tableRow } from "./dom.js";
import { count, cut, unknown } from "./format.js";

/**
 * @typedef {object} FullWindow
 * @property {string} topic
 * @property {number} partition
 * @property {string} [member]
 * @property {string} [client]
 *
 * @typedef {object} Figures
 * @property {number} redeliveries
 * @property {number} [rejected]
 * @property {number} givenUp
 * @property {number} deadLetters
 * @property {number} lost
 * @property {FullWindow[]} fullWindows
 * @property {string} [letterTrouble]
 * @property {boolean} waitsForBucket
 *
 * @typedef {object} Group
 * @property {string} name
 * @property {string} [type]
 * @property {number} [members]
 * @property {number} [lag]
 * @property {Figures} [share]
 */

const shownMax = 300;

const columns = [
  { name: "name", label: "Group", class: "name" },
  { name: "members", label: "Members", class: "number", width: 8 },
  { name: "lag", label: "Lag", class: "number", width: 10, title: "Records that are not finished" },
  { name: "redeliveries", label: "Redelivered", class: "number", width: 11, title: "Deliveries that were not their record's first" },
  { name: "rejected", label: "Rejected", class: "number", width: 9, title: "Records that a consumer has rejected" },
  { name: "givenUp", label: "Out of attempts", class: "number", width: 9, title: "Records that have reached the delivery count limit" },
  { name: "deadLetters", label: "Dead letters", class: "number", width: 12 },
  { name: "lost", label: "Deleted", class: "number", width: 8, title: "Records that retention or a deletion took first" },
  { name: "obstacle", label: "Blocked by", class: "name", width: 24, title: "A full window is normal under load" },
];

/** @param {{groups: Group[]}} model */
export function showShares(model) {
  const groups = model.groups.filter((group) => group.type === "share" || group.share).slice(0, shownMax);
  setHidden(byId("shares"), groups.length === 0);
  if (groups.length === 0) return;
  if (!byId("shares-head")?.firstChild) tableHead(byId("shares-head"), columns);
  keep(byId("shares-rows"), groups, (/** @type {Group} */ one) => one.name, () => tableRow(columns, "name"), showRow);
}

/**
 * @param {any} row
 * @param {Group} group
 */
function showRow({ named }, { name, members, lag, share }) {
  setText(named.name, cut(name, 120));
  setText(named.members, count(members));
  setText(named.lag, count(lag));
  setText(named.redeliveries, count(share?.redeliveries));
  setText(named.rejected, count(share?.rejected));
  setText(named.givenUp, count(share?.givenUp));
  setText(named.deadLetters, count(share?.deadLetters));
  setText(named.lost, count(share?.lost));
  setText(named.obstacle, share ? cut(obstacle(share), 400) : unknown);
}

/**
 * @param {Figures} share
 * @returns {string}
 */
function obstacle({ letterTrouble, waitsForBucket, fullWindows }) {
  if (letterTrouble !== undefined) return `dead letters: ${letterTrouble}`;
  if (waitsForBucket) return "tiered storage";
  const each = fullWindows.map(({ topic, partition, member, client }) => {
    const holder = client === undefined ? member : `${client} (${member})`;
    return `${topic}-${partition}${holder === undefined ? "" : ` held by ${holder}`}`;
  });
  return each.length === 0 ? "nothing" : `full window: ${each.join(", ")}`;
}
