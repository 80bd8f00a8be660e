// The social platform's consumers, one row each. The section is hidden if no platform runs.

import { byId, element, keep, setHidden, setPill, setText, tableHead, tableRow } from "./dom.js";
import { count, cut, lagSpan, plural } from "./format.js";

const columns = [
  { name: "name", label: "Consumer", class: "name" },
  { name: "state", label: "Process", width: 14 },
  { name: "lag", label: "Lag", class: "number", width: 10, title: "Events that are not in the results yet" },
  { name: "behind", label: "Behind", class: "number", width: 11, title: "Age of the oldest of these events" },
  { name: "aside", label: "Set aside", class: "number", width: 8, title: "Records that are not valid events" },
  { name: "errors", label: "Errors", class: "number", width: 6, title: "Reported errors and crashes" },
];

const tones = { running: ["good", "healthy"], starting: ["idle", "unknown"], paused: ["warn", "degraded"], stopped: ["bad", "unavailable"] };

export function showConsumers(model) {
  const consumers = (model.consumers ?? []).slice(0, 50);
  setHidden(byId("consumers"), consumers.length === 0);
  if (consumers.length === 0) return;
  if (!byId("consumers-head").firstChild) tableHead(byId("consumers-head"), columns);
  const troubled = consumers.filter((one) => one.trouble !== undefined || one.state !== "running").length;
  setText(byId("consumers-summary"), `${plural(consumers.length, "consumer")}${troubled ? `, ${troubled} in trouble` : ""}`);
  // Running consumers are shown in green only while the cluster works.
  const isServed = model.verdict.word === "healthy" || model.verdict.word === "degraded";
  keep(byId("consumers-rows"), consumers, (one) => one.name, makeRow, (row, one) => showRow(row, one, isServed));
}

function makeRow(consumer) {
  const row = tableRow(columns, "name");
  row.trouble = element("small");
  row.named.name.append(element("span", { text: cut(consumer.name, 60) }), " ", row.trouble);
  row.pill = element("span");
  row.named.state.append(row.pill);
  return row;
}

function showRow(row, consumer, isServed) {
  const { named } = row;
  const known = Object.hasOwn(tones, consumer.state);
  const [tone, sign] = known ? tones[consumer.state] : ["idle", "unknown"];
  setPill(row.pill, tone === "good" && !isServed ? "idle" : tone, sign, known ? consumer.state : "unknown");
  setText(row.trouble, consumer.trouble === undefined ? "" : cut(consumer.trouble, 200));
  setText(named.lag, count(consumer.lag));
  setText(named.behind, lagSpan(consumer.lagMilliseconds));
  setText(named.aside, count(consumer.setAside));
  setText(named.errors, count(consumer.errors));
}
