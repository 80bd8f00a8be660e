// The social platform's gateways, consumers and database servers, one row each. The section is hidden if no platform runs.

import { byId, element, keep, setHidden, setPill, setText, tableHead, tableRow } from "./dom.js";
import { count, cut, lagSpan, plural } from "./format.js";

const columns = [
  { name: "name", label: "Component", class: "name" },
  { name: "users", label: "For users", width: 14, title: "What the gateway's probe finds" },
  { name: "state", label: "Process", width: 14 },
  { name: "lag", label: "Lag", class: "number", width: 10, title: "Events that its group has not committed yet" },
  { name: "behind", label: "Behind", class: "number", width: 11, title: "Age of the oldest event that is missing in the results" },
  { name: "aside", label: "Quarantined", class: "number", width: 8, title: "Records that are not valid events" },
  { name: "errors", label: "Errors", class: "number", width: 6, title: "Reported errors and crashes" },
];

const tones = { running: ["good", "healthy"], starting: ["idle", "unknown"], paused: ["warn", "degraded"], stopped: ["bad", "unavailable"], silent: ["bad", "unavailable"] };

// Tone, icon and words for the state of a gateway, or of a consumer's results.
const findings = {
  ready: ["good", "healthy", "can post"], starting: ["idle", "unknown", "starting"],
  failing: ["bad", "unavailable", "cannot post"], down: ["bad", "unavailable", "down"],
  current: ["good", "healthy", "current"], stale: ["warn", "degraded", "stale"], unreadable: ["bad", "unavailable", "unreadable"],
  primary: ["good", "healthy", "primary"], standby: ["good", "healthy", "standby"], away: ["bad", "unavailable", "unreachable"],
};

export function showConsumers(model) {
  const consumers = (model.consumers ?? []).slice(0, 50).map((one) => ({ ...one, finding: one.results }));
  const gateways = (model.platform?.gateways ?? []).slice(0, 20).map((one) => (
    { name: `gateway ${one.url ?? ""}`.trim(), url: one.url, isGateway: true, state: one.process, finding: one.state, trouble: one.trouble }));
  const servers = (model.platform?.database?.servers ?? []).map((one) => (
    { name: `database ${one.address}`, isGateway: true, state: one.role === "away" ? "silent" : "running", finding: one.role }));
  // With a database, each part runs on several machines.
  const members = (model.platform?.database?.members ?? []).map((one) => (
    { name: `${one.part} on ${one.name}`, isMember: true, state: one.isSilent ? "silent" : "running", errors: one.errors }));
  const parts = [...gateways, ...consumers, ...servers, ...members];
  for (const id of ["consumers", "nav-consumers"]) setHidden(byId(id), parts.length === 0);
  if (parts.length === 0) return;
  if (!byId("consumers-head").firstChild) tableHead(byId("consumers-head"), columns);
  const troubled = parts.filter((one) =>
    one.trouble !== undefined || ["paused", "stopped", "silent"].includes(one.state) || ["warn", "bad"].includes(findings[one.finding]?.[0])).length;
  const summary = [gateways.length && plural(gateways.length, "gateway"), consumers.length && plural(consumers.length, "consumer"),
    servers.length && plural(servers.length, "database server"), troubled && `${troubled} unhealthy`];
  setText(byId("consumers-summary"), summary.filter(Boolean).join(", "));
  // Running consumers are shown in green only while the cluster works.
  const isServed = model.verdict.word === "healthy" || model.verdict.word === "degraded";
  keep(byId("consumers-rows"), parts, (one) => one.name, makeRow, (row, one) => showRow(row, one, isServed));
}

function makeRow(consumer) {
  const row = tableRow(columns, "name");
  row.trouble = element("small");
  const link = /^https?:\/\//.test(consumer.url) && element("a", { href: consumer.url, target: "_blank", rel: "noreferrer", text: cut(consumer.url, 60) });
  row.named.name.append(element("span", {}, ...(link ? ["gateway ", link] : [cut(consumer.name, 60)])), " ", row.trouble);
  row.pill = element("span");
  row.named.state.append(row.pill);
  row.finding = element("span");
  row.named.users.append(row.finding);
  return row;
}

function showRow(row, consumer, isServed) {
  const { named } = row;
  const known = Object.hasOwn(tones, consumer.state);
  const [tone, sign] = known ? tones[consumer.state] : ["idle", "unknown"];
  setPill(row.pill, tone === "good" && !isServed ? "idle" : tone, sign, known ? consumer.state : "unknown");
  const [colour, mark, words] = Object.hasOwn(findings, consumer.finding) ? findings[consumer.finding] : ["idle", "unknown", "unknown"];
  // The results of a consumer that does not run are current only until the next event.
  setPill(row.finding, colour === "good" && (!isServed || tone === "warn" || tone === "bad") ? "idle" : colour, mark, words);
  setHidden(row.finding, consumer.isMember === true);
  setText(row.trouble, consumer.trouble === undefined ? "" : cut(consumer.trouble, 200));
  if (consumer.isMember) setText(named.errors, count(consumer.errors));
  if (consumer.isGateway || consumer.isMember) return;
  setText(named.lag, count(consumer.lag));
  setText(named.behind, lagSpan(consumer.behindMilliseconds));
  setText(named.aside, count(consumer.setAside));
  setText(named.errors, count(consumer.errors));
}
