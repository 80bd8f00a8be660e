// The table of brokers, beside their state machine. With --allow-actions, users can kill and restart brokers here.

import { path, post } from "./api.js";
import { confirm } from "./dialog.js";
import { byId, element, icon, keep, notice, setAttribute, setHidden, setPill, setText, tableHead, tableRow } from "./dom.js";
import { bytes, clock, count, cut, isKnown, latency, rate, span, unknown } from "./format.js";
import { fewBrokersMax, notableBrokers } from "./growth.js";
import { showMachine, stateOf, states } from "./machine.js";
import { takesPart } from "./tiles.js";

const shownMax = 200;

const columns = [
  { name: "id", label: "Id", class: "number" },
  { name: "role", label: "Role", class: "nowrap", title: "In the KRaft quorum" },
  { name: "state", label: "State" },
  { name: "leaders", label: "Leaders", class: "number", title: "Partitions that this broker leads" },
  { name: "insync", label: "In sync", class: "number", title: "Replicas in sync, out of all its replicas" },
  { name: "events", label: "Events/s", class: "number", width: 6 },
  { name: "bytes", label: "Bytes/s", class: "number", width: 8, title: "Bytes per second in and out" },
  { name: "p99", label: "p99", class: "number", width: 6, title: "Produce time in the broker, from request to response" },
  { name: "memory", label: "Memory", class: "number", width: 6.5 },
  { name: "disk", label: "Disk", class: "number", width: 6.5, title: "Size of its logs" },
  { name: "seen", label: "Last seen", class: "number", width: 10 },
  { name: "actions", label: "Actions", class: "actions" },
];

export function showBrokers(model, about, now) {
  if (!byId("brokers-head").firstChild) tableHead(byId("brokers-head"), columns);
  const mayAct = about.allowActions && about.canControlBrokers;
  setAttribute(byId("brokers-table"), "data-actions", mayAct ? "yes" : "no");
  setText(byId("brokers-summary"), summary(model));
  showMachine(model.brokers, now);
  const areMany = model.brokers.length > fewBrokersMax;
  setHidden(byId("brokers-choice"), !areMany);
  byId("brokers-all").onchange = () => showBrokers(model, about, now);
  const listed = areMany && !byId("brokers-all").checked ? notableBrokers(model).slice(0, fewBrokersMax) : model.brokers;
  keep(byId("brokers-rows"), listed.slice(0, shownMax), (broker) => broker.id, makeRow, (row, broker) => {
    const { named } = row;
    setText(named.id, String(broker.id));
    setRole(named.role, broker);
    const state = stateOf(broker);
    setPill(row.pill, states[state].tone, states[state].icon, states[state].label);
    setText(row.why, `for ${broker.wasSeenToBegin === false ? "at least " : ""}${span(now - broker.stateSince)}: ${cut(broker.transition, 120)}`);
    setAttribute(row.why, "title", `${cut(broker.transition, 400)}, at ${clock(broker.stateSince)}`);
    setText(named.leaders, count(broker.leaders));
    setText(named.insync, `${count(broker.inSyncReplicas)} / ${count(broker.replicas)}`);
    setAttribute(named.insync, "data-tone", broker.inSyncReplicas < broker.replicas ? "warn" : undefined);
    setText(named.events, rate(broker.eventsInPerSecond));
    const isCounted = isKnown(broker.bytesInPerSecond) || isKnown(broker.bytesOutPerSecond);
    setText(row.bytesIn, isCounted ? `in ${bytes(broker.bytesInPerSecond)}` : unknown);
    setText(row.bytesOut, isCounted ? `out ${bytes(broker.bytesOutPerSecond)}` : "");
    setText(named.p99, latency(broker.producePercentile99));
    setText(named.memory, bytes(broker.residentBytes));
    setAttribute(named.memory, "title", `${isKnown(broker.cpuCores) ? `${broker.cpuCores.toFixed(2)} cores busy` : "CPU usage unknown"}, ${isKnown(broker.openFiles) ? `${count(broker.openFiles)} open files` : "open files unknown"}`);
    setText(named.disk, bytes(broker.diskUsedBytes));
    setAttribute(named.disk, "title", isKnown(broker.diskFreeBytes) ? `${bytes(broker.diskFreeBytes)} free` : "free space unknown");
    setText(named.seen, lastSeen(now - broker.lastSeen));
    setAttribute(named.seen, "title", isKnown(broker.lastSeen) ? `answered at ${clock(broker.lastSeen)}` : "has not answered yet");
    if (mayAct) showActions(named.actions, broker);
    setAttribute(row.firstChild, "title", `${cut(`${broker.host ?? "host unknown"}:${broker.port ?? "?"}`, 200)}${broker.rack ? `, rack ${cut(broker.rack, 60)}` : ""}${isKnown(broker.processID) ? `, process ${broker.processID}` : ""}`);
  });
}

/** Uses only one unit, so that the column keeps its width. */
function lastSeen(age) {
  if (!isKnown(age)) return "never";
  if (age < 3000) return "now";
  if (age < 60_000) return `${span(age)} ago`;
  return age < 3_600_000 ? `${Math.floor(age / 60_000)} min ago` : `${Math.floor(age / 3_600_000)} h ago`;
}

function summary(model) {
  const all = model.brokers.length;
  if (all === 0) return "none seen yet";
  if (model.verdict.word === "unknown") return `none of ${all} answers`;
  return `${model.brokers.filter(takesPart).length} of ${all} active`;
}

function makeRow() {
  const row = tableRow(columns, "id");
  row.pill = element("span");
  row.why = element("span", { class: "why" });
  row.named.state.append(row.pill, row.why);
  row.bytesIn = element("div");
  row.bytesOut = element("div");
  row.named.bytes.append(row.bytesIn, row.bytesOut);
  return row;
}

function setRole(cell, broker) {
  const role = broker.isController ? "controller" : broker.isVoter === undefined ? unknown : broker.isVoter ? "voter" : broker.isStandby ? "standby" : "observer";
  const text = broker.standing ? `${role}, ${cut(broker.standing, 20)}` : role;
  if (cell.shownRole === text) return;
  cell.shownRole = text;
  cell.replaceChildren(...(role === "controller" ? [icon("crown"), " "] : []), text);
}

const actions = {
  kill: { label: "Kill", danger: true, text: (id) => `This ends the process of broker ${id} at once (SIGKILL). The other brokers take over, and you can start it again.` },
  pause: { label: "Pause", danger: true, text: (id) => `This freezes broker ${id} (SIGSTOP). It answers nothing until you resume it.` },
  resume: { label: "Resume", text: (id) => `Broker ${id} continues where it was paused.` },
  start: { label: "Start", text: (id) => `This starts broker ${id} again with its old data.` },
};

/** The button beside the headline, which brings back the first missing broker. */
export function showFirstAid(model, about) {
  const button = byId("verdict-action");
  const missing = model.brokers.find((broker) => ["FAILED", "SHUTDOWN"].includes(broker.state));
  const isOffered = about.allowActions && about.canControlBrokers && missing !== undefined;
  if (!isOffered && document.activeElement === button) byId("content").focus();
  setHidden(button, !isOffered);
  if (!isOffered) return;
  const name = /paused/.test(missing.transition) ? "resume" : "start";
  setText(button, `${actions[name].label} broker ${missing.id}`);
  button.onclick = () => act(name, missing.id);
}

function showActions(cell, broker) {
  const down = ["FAILED", "SHUTDOWN"].includes(broker.state);
  const offered = down ? ["start", "resume"] : broker.state === "UNKNOWN" ? Object.keys(actions) : ["kill", "pause"];
  const key = offered.join();
  if (cell.offered === key) return;
  cell.offered = key;
  const hadFocus = cell.contains(document.activeElement);
  cell.replaceChildren(...offered.map((name) => element("button", {
    type: "button", class: `small${actions[name].danger ? " danger" : ""}`, "aria-label": `${actions[name].label} broker ${broker.id}`,
    text: actions[name].label, onclick: () => act(name, broker.id),
  })));
  if (hadFocus) cell.firstChild.focus();
}

async function act(name, id) {
  const { label, text, danger } = actions[name];
  if (!(await confirm({ title: `${label} broker ${id}?`, text: text(id), button: `${label} broker ${id}`, danger }))) return;
  try {
    await post(path("brokers", String(id), name));
    notice(`${label} broker ${id}: requested.`);
  } catch (error) {
    notice(`${label} broker ${id}: ${error.message}`);
  }
}
